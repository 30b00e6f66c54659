package io.raftqueue.stock;

import java.nio.file.Path;

/**
 * A deterministic scenario for a row of the defect table. It throws if the outcome is not the expected one.
 *
 * @param where the location of the scenario, for the printed table
 * @param schedule the scenario, which runs in an empty directory
 */
public record Proof(String where, Schedule schedule) {
    /** A scenario that returns a short description of what it observed. */
    @FunctionalInterface
    public interface Schedule {
        String run(Path directory) throws Exception;
    }

    /** A scenario without a description. */
    @FunctionalInterface
    public interface Check {
        void run() throws Exception;
    }

    /** Like {@link Check}, but with a directory. */
    @FunctionalInterface
    public interface DirectoryCheck {
        void run(Path directory) throws Exception;
    }

    public static Proof of(String where, Check check) {
        return new Proof(where, directory -> {
            check.run();
            return where;
        });
    }

    public static Proof on(String where, DirectoryCheck check) {
        return new Proof(where, directory -> {
            check.run(directory);
            return where;
        });
    }
}
