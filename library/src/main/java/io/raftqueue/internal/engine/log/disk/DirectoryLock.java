package io.raftqueue.internal.engine.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Locks a directory for one node. The lock on the file {@value #FILE} belongs to the process and is lost when the
 * process closes any channel of that file, so a second node in this process must not even open it. Such a node is
 * stopped by a lock on the directory itself, which the JDK tracks process-wide, across class loaders. On
 * Windows a directory cannot be locked, and need not be: there a lock belongs to its channel.
 *
 * <p>The application may still open the file, for example to copy the directory, so the lock is renewed regularly. The JDK
 * can do that only by releasing it first. Every attempt to lock therefore holds a guard lock, which keeps others out of that gap.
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

    @GuardedBy("this")
    private @Nullable FileLock lock;

    @GuardedBy("this")
    private @Nullable Object fileKey;

    @GuardedBy("this")
    private byte[] content = {};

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
        if (localOwner != null
                || !PortableFiles.is(lockFile, BasicFileAttributes::isRegularFile, LinkOption.NOFOLLOW_LINKS)) {
            return localOwner;
        }
        try (Closeable process = lockInThisProcess()) {
            if (process == null) {
                return otherApplication();
            }
            try (FileChannel channel = NioFile.channel(lockFile, StandardOpenOption.READ);
                    FileLock guard = PortableFiles.tryGuardLock(channel, true);
                    FileLock shared = guard == null ? null : PortableFiles.tryLock(channel, true)) {
                return shared == null ? ownerIn(lockFile) : null;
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

    @GuardedBy("this")
    private @Nullable String lockFile(String owner) throws IOException {
        Path path = directory.resolve(FILE);
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            createLockFile(path);
        }
        FileChannel channel = NioFile.channel(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        file = channel;
        try (FileLock guard = PortableFiles.tryGuardLock(channel, false)) {
            lock = guard == null ? null : PortableFiles.tryLock(channel, false);
        }
        if (lock == null) {
            return ownerIn(path);
        }
        fileKey = keyOf(path);
        content = (owner + "\n").getBytes(StandardCharsets.UTF_8);
        writeOwner(channel);
        return null;
    }

    /** Acquires the lock again, if it is held. Returns false if its file was replaced, or has had another owner. */
    synchronized boolean renew() throws IOException {
        Path path = directory.resolve(FILE);
        boolean interrupted = Thread.interrupted(); // an interrupted read closes the channel
        try {
            FileChannel channel = file;
            if (channel == null) {
                return true;
            }
            if (!channel.isOpen()) {
                channel = NioFile.channel(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
                file = channel;
            }
            if (!(PortableFiles.hasWindowsRules(path) || relock(channel)) || !Objects.equals(fileKey, keyOf(path))) {
                return false;
            }
            boolean unchanged = namesThisOwner(path, channel);
            return unchanged || namesThisOwner(path, channel); // a mismatch counts only if a fresh read repeats it
        } catch (ClosedByInterruptException e) {
            return renew();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @GuardedBy("this")
    private boolean relock(FileChannel channel) throws IOException {
        try (FileLock guard = PortableFiles.tryGuardLock(channel, false)) {
            if (guard == null) {
                return true; // another process is trying the lock; the next renewal finds out whether it got it
            }
            if (lock != null && lock.isValid()) {
                lock.release();
            }
            lock = PortableFiles.tryLock(channel, false);
            return lock != null;
        }
    }

    /** A full disk may have cut the content short. Windows has no file keys, so only a read by name finds a replaced file. */
    @GuardedBy("this")
    private boolean namesThisOwner(Path path, FileChannel channel) throws IOException {
        ByteBuffer found = ByteBuffer.allocate(content.length);
        try (var byName = PortableFiles.hasWindowsRules(path) ? FileChannel.open(path) : null) {
            (byName == null ? channel : byName).read(found, 0);
        }
        return Arrays.equals(found.array(), 0, found.position(), content, 0, found.position());
    }

    private static @Nullable Object keyOf(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    private void createLockFile(Path path) throws IOException {
        try {
            NioFile.create(path);
        } catch (FileAlreadyExistsException e) {
            return; // another process is starting concurrently; one of the two gets the lock
        }
    }

    @GuardedBy("this")
    private void writeOwner(FileChannel channel) throws IOException {
        try {
            channel.truncate(0);
            channel.write(ByteBuffer.wrap(content), 0);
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
