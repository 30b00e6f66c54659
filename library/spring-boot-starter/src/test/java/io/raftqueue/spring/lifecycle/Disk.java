package io.raftqueue.spring.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/** The disk of one instance, and what can happen to it. It knows no file format. */
final class Disk implements AutoCloseable {
    private static final int MEGABYTES = 300;

    private final @Nullable SmallDisk fileSystem;
    private final Path directory;

    /** @param fillable whether to mount a small file system, which needs root */
    Disk(Path path, boolean fillable) {
        fileSystem = fillable ? SmallDisk.mountOrSkip(SmallDisk.Kind.TMPFS, path, MEGABYTES) : null;
        directory = (fileSystem == null ? path : fileSystem.mountPoint()).resolve("data");
    }

    Path directory() {
        return directory;
    }

    void erase() throws IOException {
        FileSystemUtils.deleteRecursively(directory);
    }

    /** Takes all free space, as the log files of another program would. */
    void fill() throws IOException {
        Objects.requireNonNull(fileSystem).fill();
    }

    void free() throws IOException {
        Objects.requireNonNull(fileSystem).free();
    }

    /** Flips a bit of this text wherever it is stored, and returns whether it was found. */
    boolean damage(String text) throws IOException {
        boolean found = false;
        for (Path file : files()) {
            int offset = read(file).indexOf(text);
            if (offset >= 0) {
                flipBit(file, offset);
                found = true;
            }
        }
        return found;
    }

    /** Flips a bit in the middle of every file with this suffix, and returns whether there was one. */
    boolean damageFiles(String suffix) throws IOException {
        List<Path> matches = files().stream()
                .filter(file -> file.toString().endsWith(suffix))
                .toList();
        for (Path file : matches) {
            flipBit(file, Files.size(file) / 2);
        }
        return !matches.isEmpty();
    }

    boolean stores(String text) throws IOException {
        for (Path file : files()) {
            if (read(file).contains(text)) {
                return true;
            }
        }
        return false;
    }

    private List<Path> files() throws IOException {
        return TestFiles.list(directory).stream().filter(Files::isRegularFile).toList();
    }

    private static String read(Path file) throws IOException {
        try {
            return Files.readString(file, ISO_8859_1);
        } catch (NoSuchFileException deletedByItsNode) {
            return "";
        }
    }

    private static void flipBit(Path file, long offset) throws IOException {
        try (var bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(offset);
            int flipped = bytes.read() ^ 1;
            bytes.seek(offset);
            bytes.write(flipped);
        }
    }

    @Override
    public void close() throws IOException {
        if (fileSystem != null) {
            fileSystem.close();
        }
    }
}
