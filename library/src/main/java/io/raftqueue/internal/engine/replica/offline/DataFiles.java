package io.raftqueue.internal.engine.replica.offline;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.text.Causes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/** Deletes a node's files. */
public final class DataFiles {
    private DataFiles() {}

    /** Deletes all files of a directory except these. */
    public static void deleteAllBut(Set<String> names, Path directory) {
        try (Stream<Path> all = Files.list(directory)) {
            for (Path file : all.toList()) {
                String name = String.valueOf(file.getFileName());
                // The node holds this lock file until it is closed.
                if (!names.contains(name) && !name.equals("LOCK")) {
                    PortableFiles.delete(file);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot empty " + directory + ": " + Causes.message(e), e);
        }
    }

    /** Deletes a directory and everything in it. */
    public static void delete(Path directory) {
        try {
            PortableFiles.deleteTree(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory + ": " + Causes.message(e), e);
        }
    }
}
