package io.raftqueue.internal.engine.log.disk;

import io.raftqueue.simulation.Prerequisites;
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

        private final List<String> mkfsCommand;

        Kind(String... mkfsCommand) {
            this.mkfsCommand = List.of(mkfsCommand);
        }
    }

    private final Path image;
    private final Path mountPoint;

    private SmallDisk(Path image, Path mountPoint) {
        this.image = image;
        this.mountPoint = mountPoint;
    }

    /** Creates and mounts a file system. If this machine cannot, the test lacks a {@linkplain Prerequisites prerequisite}. */
    public static SmallDisk mountOrSkip(Kind kind, Path directory, int megabytes) {
        try {
            return mount(kind, directory, megabytes);
        } catch (IOException e) {
            return Prerequisites.missing("a mounted " + kind + " file system (" + e.getMessage() + ")");
        }
    }

    private static SmallDisk mount(Kind kind, Path directory, int megabytes) throws IOException {
        Path image = directory.resolve("image");
        Path mountPoint = Files.createDirectories(directory.resolve("mounted"));
        if (kind == Kind.TMPFS) {
            run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", mountPoint.toString());
        } else {
            run("truncate", "-s", megabytes + "M", image.toString());
            List<String> mkfsCommand = new ArrayList<>(kind.mkfsCommand);
            mkfsCommand.add(image.toString());
            run(mkfsCommand.toArray(String[]::new));
            run("mount", "-o", "loop", image.toString(), mountPoint.toString());
        }
        return new SmallDisk(image, mountPoint);
    }

    public Path mountPoint() {
        return mountPoint;
    }

    /** Fills the file system until no block is free. */
    public void fill() throws IOException {
        for (int size = 1 << 20; size >= 4096; size /= 16) {
            write(mountPoint.resolve("filler" + size), size);
            run("sync", "-f", mountPoint.toString());
            write(mountPoint.resolve("more" + size), size);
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
        try (var files = Files.list(mountPoint)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }
        run("sync", "-f", mountPoint.toString());
    }

    public static void run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", command) + ": " + output.strip());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        run("umount", mountPoint.toString());
        Files.deleteIfExists(image);
    }
}
