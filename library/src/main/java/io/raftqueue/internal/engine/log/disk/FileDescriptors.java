package io.raftqueue.internal.engine.log.disk;

import io.raftqueue.internal.base.platform.Platform;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Handles file descriptor exhaustion. The limit applies to the whole process and includes network connections. At the
 * limit, opening a file blocks until descriptors are freed, and creating one fails as on a full disk: see
 * {@link DiskErrors}.
 */
final class FileDescriptors {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final File OPEN = new File("/proc/self/fd");
    /** The number of descriptors that may be closed between an error and the count. */
    private static final int COUNT_TOLERANCE = 16;

    /** The limit on open files. Read at startup, because reading it needs a descriptor. */
    private static final long MAX_OPEN_FILES = readLimit();

    interface OpenAction<T> {
        T open() throws IOException;
    }

    private FileDescriptors() {}

    static <T> T await(OpenAction<T> opening) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return opening.open();
                } catch (IOException e) {
                    if (!areExhausted(e)) {
                        throw e;
                    }
                }
                LockSupport.parkNanos(PAUSE_NANOS);
                interrupted |= Thread.interrupted(); // otherwise the next pause would end at once
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Whether a file could not be opened because descriptors are exhausted. The JDK has no exception class for EMFILE
     * and ENFILE, and their messages depend on the locale and the C library. So this also counts the open files.
     */
    static boolean areExhausted(IOException e) {
        if (e instanceof NoSuchFileException
                || e instanceof AccessDeniedException
                || e instanceof FileAlreadyExistsException) {
            return false;
        }
        return DiskErrors.reason(e).contains("too many open files") || areExhausted();
    }

    private static boolean areExhausted() {
        if (MAX_OPEN_FILES == Long.MAX_VALUE) {
            return false;
        }
        String[] open = OPEN.list();
        return open == null
                || open.length > MAX_OPEN_FILES - COUNT_TOLERANCE; // null: listing the directory needs a descriptor too
    }

    private static long readLimit() {
        if (Platform.CURRENT != Platform.LINUX) {
            return Long.MAX_VALUE; // rely on the error message
        }
        try {
            for (String line : Files.readAllLines(LIMITS)) {
                if (line.startsWith("Max open files")) {
                    String soft =
                            line.substring("Max open files".length()).strip().split(" ", 2)[0];
                    return soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft);
                }
            }
        } catch (IOException | NumberFormatException e) {
            return Long.MAX_VALUE; // /proc is not mounted
        }
        return Long.MAX_VALUE;
    }
}
