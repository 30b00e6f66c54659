package io.raftqueue.internal.model.command;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads {@code golden/*.txt}: a name and a colon, then lines of hex bytes, each with a # comment. Released versions
 * have written these bytes to disks and networks, so when a test on them fails, fix the code, not the file. A new
 * format gets a new version and a new name.
 */
public final class GoldenBytes {
    private final Map<String, byte[]> byName = new TreeMap<>();

    public GoldenBytes(String resource) {
        Map<String, StringBuilder> hex = new TreeMap<>();
        StringBuilder current = new StringBuilder();
        for (String line : text(resource).lines().toList()) {
            String content = line.replaceFirst("#.*", "").strip();
            if (content.endsWith(":")) {
                current = new StringBuilder();
                hex.put(content.substring(0, content.length() - 1), current);
            } else {
                current.append(content.replace(" ", ""));
            }
        }
        hex.forEach((name, digits) -> byName.put(name, HexFormat.of().parseHex(digits)));
    }

    /** Returns all samples in these files, without their names. */
    public static List<byte[]> all(String... resources) {
        return Stream.of(resources)
                .map(GoldenBytes::new)
                .flatMap(golden -> golden.byName.values().stream())
                .toList();
    }

    /** Returns the batches of all levels. */
    static List<byte[]> commands() {
        return all(IntStream.of(1, 5, 6, 7, 8, 9, 10)
                .mapToObj(level -> "/golden/commands-v" + level + ".txt")
                .toArray(String[]::new));
    }

    public byte[] bytes(String name) {
        byte[] bytes = byName.get(name);
        if (bytes == null) {
            throw new IllegalArgumentException("no golden bytes named " + name + " among " + byName.keySet());
        }
        return bytes;
    }

    public Collection<String> names() {
        return byName.keySet();
    }

    private static String text(String resource) {
        try (InputStream in = GoldenBytes.class.getResourceAsStream(resource)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
