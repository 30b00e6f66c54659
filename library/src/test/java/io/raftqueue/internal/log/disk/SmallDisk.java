package io.raftqueue.internal.log.disk;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A mounted file system of a few hundred megabytes, which can be filled. Needs root, and for all but tmpfs a loop device. */
public final class SmallDisk implements AutoCloseable {
    public enum Kind {
        EXT4("mkfs.ext4", "-q", "-F", "-m", "0"),
        /** Shares blocks between a file and its copy. */
        XFS("mkfs.xfs", "-q", "-f", "-m", "reflink=1"),
        /** Copy-on-write: writes every block to a new location. */
        BTRFS("mkfs.btrfs", "-q", "-f"),
        TMPFS();

        private final List<String> make;

        Kind(String... make) {
            this.make = List.of(make);
        }
    }

    private final Path image;
    private final Path place;

    private SmallDisk(Path image, Path place) {
        this.image = image;
        this.place = place;
    }

    /**
     * Creates and mounts a file system.
     *
     * @throws IOException if this machine cannot mount it; the message says why
     */
    public static SmallDisk mount(Kind kind, Path directory, int megabytes) throws IOException {
        Path image = directory.resolve("image");
        Path place = Files.createDirectories(directory.resolve("mounted"));
        if (kind == Kind.TMPFS) {
            run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", place.toString());
        } else {
            run("truncate", "-s", megabytes + "M", image.toString());
            List<String> make = new ArrayList<>(kind.make);
            make.add(image.toString());
            run(make.toArray(String[]::new));
            run("mount", "-o", "loop", image.toString(), place.toString());
        }
        return new SmallDisk(image, place);
    }

    public Path place() {
        return place;
    }

    /** Fills the file system until no block is free. */
    public void fill() throws IOException {
        for (int size = 1 << 20; size >= 4096; size /= 16) {
            write(place.resolve("filler" + size), size);
            run("sync", "-f", place.toString());
            write(place.resolve("more" + size), size);
        }
    }

    private static void write(Path file, int size) throws IOException {
        byte[] bytes = new byte[size];
        new java.util.Random(size).nextBytes(bytes);
        try (OutputStream out = Files.newOutputStream(file)) {
            while (true) {
                out.write(bytes);
            }
        } catch (IOException full) {
            return;
        }
    }

    public void free() throws IOException {
        try (var files = Files.list(place)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }
        run("sync", "-f", place.toString());
    }

    public static void run(String... words) throws IOException {
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", words) + ": " + said.strip());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        run("umount", place.toString());
        Files.deleteIfExists(image);
    }
}
