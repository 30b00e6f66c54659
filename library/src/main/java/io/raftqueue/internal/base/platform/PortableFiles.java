package io.raftqueue.internal.base.platform;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * File operations that mean the same on every system. Windows differs from POSIX in these rules:
 *
 * <ul>
 *   <li>A directory cannot be opened as a file, so it cannot be synced or locked.
 *   <li>While another program, such as a virus scanner, has a file open, it may be impossible to delete, rename or
 *       write it. No open file can be replaced.
 *   <li>A deleted file may keep its name until its last handle is closed, and all access to it is denied.
 *   <li>Locks belong to a handle, and other handles cannot read the locked bytes.
 * </ul>
 */
public final class PortableFiles {
    /** How long another program may hold a file before an operation on it fails. */
    public static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Beyond the content of any file, and inside the whole-file locks of releases before 0.4.0. */
    private static final long LOCKED_BYTE = 1L << 62;

    private interface Operation<T> {
        T run() throws IOException;
    }

    private PortableFiles() {}

    /** Whether the file system of the path follows the rules of Windows. */
    public static boolean hasWindowsRules(Path path) {
        return Platform.CURRENT == Platform.WINDOWS
                || !path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /**
     * Returns the attributes that give a new file these permissions, such as {@code rw-------}. On Windows it inherits
     * the permissions of its directory.
     */
    public static FileAttribute<?>[] permissions(Path file, String permissions) {
        return hasWindowsRules(file)
                ? new FileAttribute<?>[0]
                : new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                };
    }

    /** Like {@link Files#exists}, but throws if the file cannot be examined, which does not prove that it is absent. */
    public static boolean exists(Path file) throws IOException {
        return is(file, attributes -> true);
    }

    /** Whether the file {@linkplain #exists exists} and is of this type. */
    public static boolean is(Path file, Predicate<BasicFileAttributes> type, LinkOption... options) throws IOException {
        try {
            return type.test(Files.readAttributes(file, BasicFileAttributes.class, options));
        } catch (NoSuchFileException absent) {
            return false;
        }
    }

    /** Creates a directory and its missing parents, for their owner only, so that they survive a power loss. */
    public static void createDirectories(Path absolute) throws IOException {
        Path existing = absolute;
        while (existing != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
            existing = existing.getParent();
        }
        Files.createDirectories(absolute, permissions(absolute, "rwx------"));
        if (hasWindowsRules(absolute)) {
            syncDirectory(absolute); // the parents share its journal, and may not permit new files
            return;
        }
        // Each parent that gained an entry, top down.
        for (Path parent = existing; parent != null && !parent.equals(absolute); ) {
            syncDirectory(parent);
            parent = parent.resolve(absolute.subpath(parent.getNameCount(), parent.getNameCount() + 1));
        }
    }

    /** Makes the creations, renames and deletions in a directory durable. */
    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = openForSync(directory)) {
            channel.force(true);
        }
    }

    /**
     * Opens a channel whose {@code force(true)} syncs the directory. On Windows that is a new, empty file: NTFS records
     * the changes of all directories in one sequential journal, and flushing a file writes that journal up to the
     * file's creation.
     */
    public static FileChannel openForSync(Path directory) throws IOException {
        if (!hasWindowsRules(directory)) {
            return FileChannel.open(directory, StandardOpenOption.READ);
        }
        String name = "sync-" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + ".tmp";
        return FileChannel.open(
                directory.resolve(name),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** Opens an existing file. Waits while another program refuses to share it. */
    public static FileChannel open(Path file, Set<? extends OpenOption> options) throws IOException {
        return retry(
                file, e -> isSharingViolation(e) && !Files.isSymbolicLink(file), () -> FileChannel.open(file, options));
    }

    /** Renames a file atomically, replacing any file of the new name. Waits while another program holds either. */
    public static void rename(Path from, Path to) throws IOException {
        retry(
                from,
                e -> mayBeHeld(from, e),
                () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
    }

    /** Deletes a file or an empty directory, if it exists. Waits while another program holds it. */
    public static void delete(Path file) throws IOException {
        // A directory is not empty while the deletion of one of its files is pending.
        retry(file, e -> mayBeHeld(file, e) || e instanceof DirectoryNotEmptyException, () -> {
            Files.deleteIfExists(file);
            if (isPending(file)) {
                throw new AccessDeniedException(file.toString(), null, "it is deleted, but still open");
            }
            return file;
        });
    }

    /** Deletes a file without waiting. Returns false if it still exists, because some program has it open. */
    public static boolean tryDelete(Path file) throws IOException {
        try {
            Files.deleteIfExists(file);
            return !isPending(file);
        } catch (IOException e) {
            if (mayBeHeld(file, e)) {
                return false;
            }
            throw e;
        }
    }

    private static boolean isPending(Path deleted) {
        return hasWindowsRules(deleted) && !Files.notExists(deleted, LinkOption.NOFOLLOW_LINKS);
    }

    /** Deletes a directory and everything in it. */
    public static void deleteTree(Path directory) throws IOException {
        List<Path> deepestFirst;
        try (Stream<Path> all = Files.walk(directory)) {
            deepestFirst = all.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : deepestFirst) {
            delete(path);
        }
    }

    /** Locks a file against other users of this lock, and leaves its content readable. Returns null if it is taken. */
    public static @Nullable FileLock tryLock(FileChannel channel, boolean shared) throws IOException {
        return channel.tryLock(LOCKED_BYTE, 1, shared);
    }

    /** Like {@link #tryLock}, for a second, independent lock on the same file. */
    public static @Nullable FileLock tryGuardLock(FileChannel channel, boolean shared) throws IOException {
        return channel.tryLock(LOCKED_BYTE + 1, 1, shared);
    }

    /** Like {@link #tryLock}, but waits for an exclusive lock. */
    public static FileLock lock(FileChannel channel) throws IOException {
        return channel.lock(LOCKED_BYTE, 1, false);
    }

    /** Whether the error may end when another program closes the file. Its text is localized, so only its class tells. */
    public static boolean mayBeHeld(Path file, IOException e) {
        return hasWindowsRules(file) && (isSharingViolation(e) || e instanceof AccessDeniedException);
    }

    private static boolean isSharingViolation(IOException e) {
        return e.getClass() == FileSystemException.class;
    }

    /** Ignores interrupts, as the file operations themselves do. */
    private static <T> T retry(Path file, Predicate<IOException> temporary, Operation<T> operation) throws IOException {
        long start = System.nanoTime();
        boolean interrupted = false;
        try {
            for (long pause = MAX_PAUSE_NANOS / 64; ; pause = Math.min(2 * pause, MAX_PAUSE_NANOS)) {
                try {
                    return operation.run();
                } catch (IOException e) {
                    if (!hasWindowsRules(file) || !temporary.test(e)) {
                        throw e;
                    }
                    if (System.nanoTime() - start > PATIENCE.toNanos()) {
                        throw new IOException(
                                "access was refused for " + PATIENCE.toSeconds() + " s (" + e.getMessage()
                                        + "): check the file's permissions, and exclude its directory from virus"
                                        + " scanners, indexers and backup programs",
                                e);
                    }
                }
                LockSupport.parkNanos(pause);
                interrupted |= Thread.interrupted(); // otherwise the next pause would end at once
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
