package io.raftqueue.internal.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.platform.PortableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Locks a directory for one node. The lock on the file {@value #FILE} belongs to the process and is lost when the
 * process closes any channel of that file, so a second node in this process must not even open it. Such a node is
 * stopped by a lock on the directory itself, which the JDK tracks process-wide, across class loaders. On
 * Windows a directory cannot be locked, and need not be: there a lock belongs to its channel.
 */
final class DirectoryLock {
    static final String FILE = "LOCK";
    /** The owner descriptions of the nodes in this class loader. */
    private static final Map<Path, String> OWNERS = new ConcurrentHashMap<>();

    private final Path directory;

    @GuardedBy("this")
    private @Nullable Path owned;

    @GuardedBy("this")
    private @Nullable Closeable inThisProcess;

    private volatile @Nullable FileChannel file;

    DirectoryLock(Path directory) {
        this.directory = directory;
    }

    boolean isHeld() {
        return file != null;
    }

    /** Tries to acquire the lock. Returns null on success, otherwise a description of the current owner. */
    synchronized @Nullable String tryAcquire(String owner) throws IOException {
        if (file != null) {
            return null;
        }
        Path real = directory.toRealPath();
        String localOwner = OWNERS.putIfAbsent(real, owner);
        if (localOwner != null) {
            return localOwner;
        }
        owned = real;
        boolean acquired = false;
        try {
            Closeable process = lockInThisProcess();
            if (process == null) {
                return otherApplication();
            }
            inThisProcess = process;
            String otherOwner = lockFile(owner);
            acquired = otherOwner == null;
            return otherOwner;
        } catch (OverlappingFileLockException e) {
            return otherApplication();
        } finally {
            if (!acquired) {
                release();
            }
        }
    }

    /** Returns a description of the owner, or null if the lock is free. Has no lasting effect. */
    synchronized @Nullable String holder() throws IOException {
        Path lockFile = directory.resolve(FILE);
        String localOwner = OWNERS.get(directory.toRealPath());
        if (localOwner != null || !Files.isRegularFile(lockFile, LinkOption.NOFOLLOW_LINKS)) {
            return localOwner;
        }
        try (Closeable process = lockInThisProcess()) {
            if (process == null) {
                return otherApplication();
            }
            try (FileChannel channel = NioFile.channel(lockFile, StandardOpenOption.READ);
                    FileLock lock = PortableFiles.tryLock(channel, true)) {
                return lock == null ? ownerIn(lockFile) : null;
            } catch (OverlappingFileLockException e) {
                return otherApplication();
            }
        }
    }

    private static String otherApplication() {
        return "another application in process " + ProcessHandle.current().pid();
    }

    /** Returns null if another node in this process holds the directory. Does not affect other processes. */
    private @Nullable Closeable lockInThisProcess() throws IOException {
        if (PortableFiles.hasWindowsRules(directory)) {
            return () -> {};
        }
        FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ);
        boolean free = true;
        try {
            channel.tryLock(0, Long.MAX_VALUE, true);
        } catch (OverlappingFileLockException e) {
            free = false;
        } catch (IOException e) {
            return channel; // this file system does not support directory locks
        } finally {
            if (!free) {
                channel.close();
            }
        }
        return free ? channel : null;
    }

    private @Nullable String lockFile(String owner) throws IOException {
        Path path = directory.resolve(FILE);
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            createLockFile(path);
        }
        FileChannel channel = NioFile.channel(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        FileLock lock = null;
        try {
            lock = PortableFiles.tryLock(channel, false);
        } finally {
            if (lock == null) {
                channel.close();
            }
        }
        if (lock == null) {
            return ownerIn(path);
        }
        file = channel;
        writeOwner(channel, owner);
        return null;
    }

    private void createLockFile(Path path) throws IOException {
        try {
            NioFile.create(path);
        } catch (FileAlreadyExistsException e) {
            return; // another process is starting concurrently; one of the two gets the lock
        }
    }

    private void writeOwner(FileChannel channel, String owner) throws IOException {
        try {
            channel.truncate(0);
            channel.write(ByteBuffer.wrap((owner + "\n").getBytes(StandardCharsets.UTF_8)), 0);
        } catch (IOException e) {
            if (!(DiskErrors.translateWriteError(directory.resolve(FILE), e)
                    instanceof DiskFullException)) { // on a full disk the lock file stays empty
                throw e;
            }
        }
    }

    private static String ownerIn(Path file) throws IOException {
        String owner = Files.readString(file, StandardCharsets.UTF_8).strip();
        return owner.isEmpty() ? "another process" : owner;
    }

    synchronized void release() {
        FileChannel held = file;
        file = null;
        if (held != null) {
            NioFile.closeQuietly(held);
        }
        Closeable process = inThisProcess;
        inThisProcess = null;
        if (process != null) {
            NioFile.closeQuietly(process);
        }
        if (owned != null) {
            OWNERS.remove(owned);
            owned = null;
        }
    }
}
