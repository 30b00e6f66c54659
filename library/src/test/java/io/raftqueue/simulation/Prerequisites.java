package io.raftqueue.simulation;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tools and privileges that a test needs, such as a C compiler, a browser or root. A test that lacks one is skipped on a
 * developer's machine and fails in CI, where a skipped test would go unnoticed.
 */
public final class Prerequisites {
    private Prerequisites() {}

    /** Skips or fails the current test unless the prerequisite is available. */
    public static void require(boolean available, String prerequisite) {
        if (!available) {
            missing(prerequisite);
        }
    }

    /** Skips or fails the current test; never returns. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // no value is ever cast
    public static <T> T missing(String prerequisite) {
        failInCi(System.getenv(), prerequisite);
        return abort("missing: " + prerequisite);
    }

    /** For a test that can go on without the prerequisite: returns {@code available}, or fails in CI. */
    public static boolean optional(boolean available, String prerequisite) {
        if (!available) {
            failInCi(System.getenv(), prerequisite);
            System.out.println("partly skipped, missing: " + prerequisite);
        }
        return available;
    }

    /** Returns the path of a program, or skips or fails the test. Debian installs servers outside a user's PATH. */
    public static String executable(String name) {
        return Stream.of((System.getenv("PATH") + File.pathSeparator + "/usr/sbin").split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory, name).toAbsolutePath())
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElseGet(() -> missing(name));
    }

    static void failInCi(Map<String, String> environment, String prerequisite) {
        if (Boolean.parseBoolean(environment.get("CI"))) {
            throw new AssertionError("missing in CI: " + prerequisite + ". Install it, or unset CI to skip such tests");
        }
    }
}
