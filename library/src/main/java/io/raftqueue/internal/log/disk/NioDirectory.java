package io.raftqueue.internal.log.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A directory on the file system. If possible, directories have mode 0700 and files 0600. */
public final class NioDirectory implements DiskDirectory {
    private final Path path;
    /** Cached, because finding it reads the table of mounts. */
    private final FileStore store;

    private final boolean posix;
    private final DirectoryLock lock;
    private final FilesInUse inUse;

    private NioDirectory(Path path) throws IOException {
        this.path = path;
        this.store = Files.getFileStore(path);
        this.posix = store.supportsFileAttributeView("posix");
        this.lock = new DirectoryLock(path, posix);
        this.inUse = new FilesInUse(path);
    }

    /** Opens the directory. Creates it and its parents if they are missing. */
    public static NioDirectory open(Path path) throws IOException {
        DiskErrors.load();
        Path absolute = path.toAbsolutePath().normalize();
        if (!Files.isDirectory(absolute)) {
            Path existing = absolute;
            while (existing != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
                existing = existing.getParent();
            }
            boolean posix = existing != null && Files.getFileStore(existing).supportsFileAttributeView("posix");
            if (posix) {
                Files.createDirectories(
                        absolute, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            } else {
                Files.createDirectories(absolute);
            }
            // Fsyncs each parent that gained an entry, top down, so that the directories survive a power loss.
            for (Path parent = existing; parent != null && !parent.equals(absolute); ) {
                syncPath(parent);
                parent = parent.resolve(absolute.subpath(parent.getNameCount(), parent.getNameCount() + 1));
            }
        }
        return new NioDirectory(absolute);
    }

    @Override
    public String path() {
        return path.toString();
    }

    @Override
    public DiskFile create(String name) throws IOException {
        Path file = path.resolve(name);
        try {
            NioFile.create(file, posix);
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(e);
        }
        try {
            inUse.add(name);
            return NioFile.openNew(file);
        } catch (IOException e) {
            delete(name);
            throw DiskErrors.translateOpenError(e);
        }
    }

    @Override
    public DiskFile open(String name) throws IOException {
        inUse.add(name);
        return NioFile.open(path.resolve(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        inUse.beginChange(from);
        inUse.beginChange(to);
        try {
            Files.move(
                    path.resolve(from),
                    path.resolve(to),
                    StandardCopyOption.ATOMIC_MOVE,
                    StandardCopyOption.REPLACE_EXISTING);
        } catch (AtomicMoveNotSupportedException e) {
            throw new IOException("the file system of " + path + " cannot rename atomically; use a local one", e);
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(e);
        } finally {
            inUse.endChange(from);
            inUse.endChange(to);
        }
        inUse.add(to);
    }

    @Override
    public void delete(String name) throws IOException {
        inUse.beginChange(name);
        try {
            Files.deleteIfExists(path.resolve(name));
        } finally {
            inUse.endChange(name);
        }
    }

    @Override
    public void checkFilesInUse(Predicate<String> selected) throws IOException {
        inUse.check(selected);
    }

    @Override
    public List<String> list() throws IOException {
        return await(this::names);
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.filter(f -> Files.isRegularFile(f))
                    .map(f -> f.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }

    @Override
    public void sync() throws IOException {
        try (FileChannel channel = await(() -> FileChannel.open(path, StandardOpenOption.READ))) {
            channel.force(true);
        }
    }

    private static void syncPath(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Waits for a free file descriptor if the directory is locked; otherwise fails immediately. */
    private <T> T await(FileDescriptors.OpenAction<T> opening) throws IOException {
        return !lock.isHeld() ? opening.open() : FileDescriptors.await(opening);
    }

    @Override
    public @Nullable String lock(String owner) throws IOException {
        try {
            return lock.tryAcquire(owner);
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(e);
        }
    }

    @Override
    public @Nullable String lockedBy() throws IOException {
        return lock.holder();
    }

    @Override
    public long usableBytes() throws IOException {
        return store.getUsableSpace();
    }

    @Override
    public long totalBytes() throws IOException {
        return store.getTotalSpace();
    }

    @Override
    public void close() {
        lock.release();
    }
}
