package io.raftqueue.simulation;

import static org.junit.jupiter.api.Assumptions.abort;

import java.util.Map;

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

    static void failInCi(Map<String, String> environment, String prerequisite) {
        if (Boolean.parseBoolean(environment.get("CI"))) {
            throw new AssertionError("missing in CI: " + prerequisite + ". Install it, or unset CI to skip such tests");
        }
    }
}
