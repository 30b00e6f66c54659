package io.raftqueue.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Lists, copies and deletes directories. All lists are sorted. */
public final class TestFiles {
    private TestFiles() {}

    public static List<Path> list(Path directory) throws IOException {
        return list(directory, "");
    }

    public static List<Path> list(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }

    public static List<String> names(Path directory) throws IOException {
        return list(directory).stream()
                .map(file -> file.getFileName().toString())
                .toList();
    }

    /** Returns the regular files at any depth whose names have this suffix. */
    public static List<Path> below(Path root, String suffix) throws IOException {
        return tree(root).stream()
                .filter(file -> Files.isRegularFile(file) && file.toString().endsWith(suffix))
                .toList();
    }

    /** Returns the root and all files and directories below it. A directory precedes its contents. */
    static List<Path> tree(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.sorted().toList();
        }
    }

    /** Copies a directory with all that is below it, and returns the copy, which may already exist. */
    public static Path copy(Path from, Path to) throws IOException {
        for (Path file : tree(from)) {
            Path target = to.resolve(from.relativize(file).toString());
            if (Files.isDirectory(file)) {
                Files.createDirectories(target);
            } else {
                Files.copy(file, target);
            }
        }
        return to;
    }

    /** Deletes a file, or a directory with all that is below it, if it exists. */
    public static void delete(Path root) throws IOException {
        List<Path> files = Files.exists(root) ? tree(root) : List.of();
        for (int i = files.size() - 1; i >= 0; i--) {
            Files.delete(files.get(i));
        }
    }

    /** Returns the length without the zeros at the end. */
    public static int usedBytes(byte[] bytes) {
        int used = bytes.length;
        while (used > 0 && bytes[used - 1] == 0) {
            used--;
        }
        return used;
    }
}
