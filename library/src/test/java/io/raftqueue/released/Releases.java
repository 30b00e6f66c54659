package io.raftqueue.released;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/** The commits of all releases, the oldest first. They are listed in {@code Releases.txt}, which the CI scripts read too. */
public final class Releases {
    private Releases() {}

    public static List<String> all() {
        try (InputStream in = Objects.requireNonNull(Releases.class.getResourceAsStream("Releases.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the release that introduced something, and all later releases. */
    public static List<String> since(String first) {
        List<String> all = all();
        if (!all.contains(first)) {
            throw new IllegalArgumentException(first + " is not one of the releases " + all);
        }
        return all.subList(all.indexOf(first), all.size());
    }

    public static String newest() {
        List<String> all = all();
        return all.get(all.size() - 1);
    }
}
