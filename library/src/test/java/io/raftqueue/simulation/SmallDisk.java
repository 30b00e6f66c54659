package io.raftqueue.simulation;

import static io.raftqueue.simulation.SystemCommand.run;
import static org.awaitility.Awaitility.await;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A small file system that can be filled up, and with ext4 also lose power. Needs root, and for all but tmpfs a loop device. It is
 * unmounted and removed by {@link #close()}, or at JVM shutdown.
 */
public final class SmallDisk implements Closeable {
    public enum Kind {
        /** Reserves no blocks for root, so that all free space is available to the node. */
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

    /** EXT4_IOC_SHUTDOWN with NOLOGFLUSH discards everything not yet on the device, including the journal. */
    private static final String SHUT_DOWN = """
        import fcntl, os, struct, sys
        for fd in [os.open(path, os.O_RDONLY) for path in sys.argv[1:]]:
            fcntl.ioctl(fd, 0x8004587D, struct.pack('I', 2))
        """;

    private static final String BALLAST = "ballast";
    private static final long MARGIN = 512 << 10;

    private final Path image;
    private final Path mountPoint;
    private final Thread atExit = new Thread(this::unmountAtExit);
    private boolean mounted;

    private SmallDisk(Path image, Path mountPoint) {
        this.image = image;
        this.mountPoint = mountPoint;
    }

    /** Whether this machine supports power cuts, which also need python3, tested on a scratch disk. */
    public static boolean canLosePower() throws IOException {
        if (!SystemCommand.ROOT || !Files.exists(Path.of("/dev/loop-control"))) {
            return false;
        }
        Path scratch = Files.createTempDirectory("loop-disk-");
        try (SmallDisk disk = mount(Kind.EXT4, scratch.resolve("image"), scratch.resolve("mounted"), 8)) {
            cut(List.of(disk));
            disk.unmount();
            disk.mount();
            return true;
        } catch (IOException notAllowed) {
            return false;
        } finally {
            Files.deleteIfExists(scratch.resolve("mounted"));
            Files.deleteIfExists(scratch);
        }
    }

    /** Creates a disk in the directory. If this machine cannot, the test lacks a {@linkplain Prerequisites prerequisite}. */
    public static SmallDisk mountOrSkip(Kind kind, Path directory, int megabytes) {
        try {
            return mount(kind, directory.resolve("image"), directory.resolve("mounted"), megabytes);
        } catch (IOException e) {
            return Prerequisites.missing("a mounted " + kind + " file system (" + e.getMessage() + ")");
        }
    }

    /**
     * Creates and mounts a disk.
     *
     * @param image the sparse file to create
     * @param mountPoint a directory, created if it does not exist
     */
    public static SmallDisk mount(Kind kind, Path image, Path mountPoint, int megabytes) throws IOException {
        SmallDisk disk = new SmallDisk(image.toAbsolutePath(), mountPoint.toAbsolutePath());
        Files.createDirectories(disk.mountPoint);
        if (kind == Kind.TMPFS) {
            run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "tmpfs", disk.mountPoint.toString());
            disk.mounted = true;
        } else {
            run("truncate", "-s", megabytes + "M", disk.image.toString());
            var mkfs = new ArrayList<>(kind.mkfsCommand);
            mkfs.add(disk.image.toString());
            run(mkfs);
            disk.mount();
        }
        Runtime.getRuntime().addShutdownHook(disk.atExit);
        return disk;
    }

    /** Cuts the power of all disks at once. From then on every write and fsync fails. */
    public static void cut(List<SmallDisk> disks) throws IOException {
        var command = new ArrayList<>(List.of("python3", "-c", SHUT_DOWN));
        disks.forEach(disk -> command.add(disk.mountPoint.toString()));
        run(command);
    }

    public Path mountPoint() {
        return mountPoint;
    }

    public long usableBytes() throws IOException {
        return Files.getFileStore(mountPoint).getUsableSpace();
    }

    public long totalBytes() throws IOException {
        return Files.getFileStore(mountPoint).getTotalSpace();
    }

    /**
     * Fills the disk with a ballast file until the given number of bytes is free.
     *
     * @param free the bytes to leave free; 0 leaves not even one block
     */
    public void fillUpTo(long free) throws IOException {
        Path ballast = mountPoint.resolve(BALLAST);
        long size = Files.exists(ballast) ? Files.size(ballast) : 0;
        long excess = usableBytes() - free;
        if (excess > MARGIN) {
            long bytes = excess - (free == 0 ? MARGIN : 0); // leaves blocks for the file's own extent map
            run("fallocate", "-o", Long.toString(size), "-l", Long.toString(bytes), ballast.toString());
        }
        if (free == 0) {
            fillLastBlocks(ballast);
        }
    }

    private static void fillLastBlocks(Path ballast) throws IOException {
        try (var file = FileChannel.open(
                ballast, StandardOpenOption.CREATE, StandardOpenOption.APPEND, StandardOpenOption.DSYNC)) {
            for (int bytes = 256 << 10; bytes >= 4096; bytes /= 2) {
                try {
                    while (file.write(ByteBuffer.allocate(bytes)) > 0) {}
                } catch (IOException full) {
                    if (!full.getMessage().contains("No space left")) {
                        throw full;
                    }
                }
            }
        }
    }

    /** Writes until no block is free. Slower than {@link #fillUpTo}, but also works where the free space is an estimate. */
    public void fill() throws IOException {
        for (int size = 1 << 20; size >= 4096; size /= 16) {
            write(mountPoint.resolve(BALLAST + size), size);
            run("sync", "-f", mountPoint.toString());
            write(mountPoint.resolve(BALLAST + "-synced" + size), size);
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

    /** Releases the space that {@link #fill} and {@link #fillUpTo} took. */
    public void free() throws IOException {
        try (var files = Files.newDirectoryStream(mountPoint, BALLAST + "*")) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        run("sync", "-f", mountPoint.toString());
    }

    public synchronized void mount() throws IOException {
        if (isHeldElsewhere()) {
            // A file system stays shut down until its last mount is gone. The image holds everything that reached the
            // device.
            Path copy = image.resolveSibling(image.getFileName() + ".copy");
            run("cp", "--sparse=always", image.toString(), copy.toString());
            Files.move(copy, image, StandardCopyOption.REPLACE_EXISTING);
        }
        run("mount", "-o", "loop", image.toString(), mountPoint.toString());
        mounted = true;
    }

    /** Whether a process that created its own mount namespace in the meantime still holds this mount. */
    private boolean isHeldElsewhere() {
        try {
            // The loop device is detached shortly after the unmount.
            await().atMost(Duration.ofSeconds(1))
                    .pollInterval(Duration.ofMillis(20))
                    .until(() ->
                            run("losetup", "--associated", image.toString()).isEmpty());
            return false;
        } catch (ConditionTimeoutException held) {
            return true;
        }
    }

    /** Unmounts the disk and drops its page cache. No process may still be using it. */
    public synchronized void unmount() throws IOException {
        run("umount", mountPoint.toString());
        mounted = false;
    }

    @Override
    public synchronized void close() throws IOException {
        if (mounted) {
            unmount();
        }
        Files.deleteIfExists(image);
        Runtime.getRuntime().removeShutdownHook(atExit);
    }

    /** Unmounts lazily, because processes may still be using the disk. */
    private void unmountAtExit() {
        try {
            run("umount", "-l", mountPoint.toString());
            Files.deleteIfExists(image);
        } catch (IOException e) {
            System.err.println("left behind: " + mountPoint + ", " + image + ": " + e.getMessage());
        }
    }
}
