package io.raftqueue.system.faults;

import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * Injects disk faults into one directory for the processes started with {@link #environment()}: slow or failing fsync,
 * failing or short writes, and no space. Faults can be toggled at any time and persist across process restarts. Only
 * those processes are affected, and neither root nor a mount is needed. This class compiles the resource
 * {@code faulty-disk.c}, so {@link #isAvailable()} checks for a C compiler.
 *
 * <pre>{@code
 * FaultyDisk disk = FaultyDisk.below(directory.resolve("node02"), scratch);
 * NodeProcess.start(directory, line, Launch.plain().with(disk.environment()));
 * disk.slowFsync(Duration.ofMillis(300));
 * ...
 * disk.heal();
 * }</pre>
 */
public final class FaultyDisk {
    /** Counters of injected faults, with which a test verifies that a fault took effect. */
    public enum Count {
        SLOWED_FSYNCS,
        FAILED_FSYNCS,
        FAILED_WRITES,
        FAILED_NAMES,
        SHORTENED_WRITES,
        REJECTED_GROWTH,
        HUNG_FSYNCS
    }

    private static final int EIO = 5;

    private static final int MAGIC = 0x52514644;
    private static final int BYTES = 4 * 32;
    private static final int MAPPED = 4;
    private static final int FSYNC_MILLIS = 8;
    private static final int FSYNC_ERROR = 12;
    private static final int WRITE_ERROR = 16;
    private static final int NAME_ERROR = 20;
    private static final int SHORT_WRITES = 24;
    private static final int NO_SPACE = 28;
    private static final int FSYNC_HANGS = 32;
    private static final int COUNTS = 64;
    private static final int FSYNCS = 92;

    private final Path directory;
    private final PreloadLibrary library;

    private FaultyDisk(Path directory, PreloadLibrary library) {
        this.directory = directory;
        this.library = library;
    }

    /** Whether this machine runs Linux and has a C compiler called {@code cc}. */
    public static boolean isAvailable() {
        if (!System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("linux")) {
            return false;
        }
        try {
            SystemCommand.run("cc", "--version");
            return true;
        } catch (IOException noCompiler) {
            return false;
        }
    }

    /**
     * Creates a disk that is initially healthy.
     *
     * @param directory the directory to inject faults into, including subdirectories; it need not exist yet
     * @param scratch an existing directory for the compiled library and the control file, which the caller removes
     */
    public static FaultyDisk below(Path directory, Path scratch) throws IOException {
        return new FaultyDisk(realPath(directory), PreloadLibrary.in(scratch, "faulty-disk", BYTES)).set(0, MAGIC);
    }

    /** Returns the path as the kernel will report it, even if its last components do not exist yet. */
    private static Path realPath(Path directory) throws IOException {
        Path absolute = directory.toAbsolutePath().normalize();
        Path existing = absolute;
        while (!Files.exists(existing)) {
            existing = existing.getParent();
        }
        return existing.toRealPath().resolve(existing.relativize(absolute)).normalize();
    }

    /** Returns the environment variables that subject a process to this disk's faults. */
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library.file().toString(),
                "FAULTY_DISK_DIRECTORY", directory.toString(),
                "FAULTY_DISK_CONTROL", library.controlFile().toString());
    }

    /** Delays each fsync and fdatasync by this much; zero disables the delay. */
    public FaultyDisk slowFsync(Duration by) {
        return set(FSYNC_MILLIS, (int) by.toMillis());
    }

    /** Each fsync and fdatasync blocks until {@link #heal}. */
    public FaultyDisk hangFsync() {
        return set(FSYNC_HANGS, 1);
    }

    /** Each fsync and fdatasync fails with EIO. */
    public FaultyDisk failFsync() {
        return set(FSYNC_ERROR, EIO);
    }

    /** Each write fails with EIO, and nothing is written. */
    public FaultyDisk failWrites() {
        return set(WRITE_ERROR, EIO);
    }

    /** Creating and renaming files fails with EIO. */
    public FaultyDisk failNames() {
        return set(NAME_ERROR, EIO);
    }

    /** Each write of more than one byte writes only its first half. */
    public FaultyDisk shortWrites() {
        return set(SHORT_WRITES, 1);
    }

    /**
     * Simulates a full file system: existing bytes can be overwritten, but growing or creating a file fails with
     * ENOSPC.
     */
    public FaultyDisk noSpace() {
        return set(NO_SPACE, 1);
    }

    /** Clears all faults. */
    public FaultyDisk heal() {
        for (int setting :
                new int[] {FSYNC_MILLIS, FSYNC_HANGS, FSYNC_ERROR, WRITE_ERROR, NAME_ERROR, SHORT_WRITES, NO_SPACE}) {
            set(setting, 0);
        }
        return this;
    }

    /** Returns the total number of calls affected by this kind of fault. */
    public int count(Count counter) {
        return get(COUNTS + 4 * counter.ordinal());
    }

    /** Returns the total number of fsync and fdatasync calls of the processes, in any directory, with or without a fault. */
    public int fsyncs() {
        return get(FSYNCS);
    }

    /** Returns the total number of processes that have used this disk. */
    public int processes() {
        return get(MAPPED);
    }

    private synchronized FaultyDisk set(int at, int value) {
        library.control().putInt(at, value);
        return this;
    }

    private synchronized int get(int at) {
        return library.control().getInt(at);
    }

    @Override
    public String toString() {
        var text = new StringBuilder(directory.toString());
        for (Count counter : Count.values()) {
            text.append(' ')
                    .append(counter.name().toLowerCase(Locale.ROOT))
                    .append('=')
                    .append(count(counter));
        }
        return text.toString();
    }
}
