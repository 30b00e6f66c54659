package io.raftqueue.internal.engine.log.disk;

import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A directory on the file system. If possible, directories have mode 0700 and files 0600. */
public final class NioDirectory implements DiskDirectory {
    private final Path path;
    /** Cached, because finding it reads the table of mounts. */
    private final FileStore store;

    private final DirectoryLock lock;
    private final FilesInUse inUse;
    private final DeferredDeletes deletes;

    private NioDirectory(Path path) throws IOException {
        this.path = path;
        this.store = Files.getFileStore(path);
        this.lock = new DirectoryLock(path);
        this.inUse = new FilesInUse(path);
        this.deletes = new DeferredDeletes(path, inUse);
    }

    /** Opens the directory. Creates it and its parents if they are missing. */
    public static NioDirectory open(Path path) throws IOException {
        DiskErrors.load();
        Path absolute = path.toAbsolutePath().normalize();
        if (!Files.isDirectory(absolute)) {
            PortableFiles.createDirectories(absolute);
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
            deletes.freeName(name);
            NioFile.create(file);
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(file, e);
        }
        try {
            inUse.add(name);
            return NioFile.openNew(file, inUse);
        } catch (IOException e) {
            delete(name);
            throw DiskErrors.translateOpenError(file, e);
        }
    }

    @Override
    public DiskFile open(String name) throws IOException {
        inUse.add(name);
        return NioFile.open(path.resolve(name), inUse);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Path target = path.resolve(to);
        try {
            deletes.freeName(to);
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(target, e);
        }
        inUse.beginChange(from);
        inUse.beginChange(to);
        try {
            PortableFiles.rename(path.resolve(from), target);
        } catch (AtomicMoveNotSupportedException e) {
            throw new IOException("the file system of " + path + " cannot rename atomically; use a local one", e);
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(target, e);
        } finally {
            inUse.endChange(from);
            inUse.endChange(to);
        }
        inUse.add(to);
    }

    @Override
    public void delete(String name) throws IOException {
        deletes.delete(name);
    }

    @Override
    public void checkFilesInUse(Predicate<String> selected) throws IOException {
        inUse.checkLock(lock);
        deletes.retry();
        inUse.check(selected);
    }

    @Override
    public List<String> list() throws IOException {
        return DeferredDeletes.visible(await(this::names));
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.filter(NioDirectory::mayBeFile)
                    .map(f -> f.getFileName().toString())
                    .sorted()
                    .toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** An entry that cannot be examined stays listed, because the log acts on the absence of a file. */
    private static boolean mayBeFile(Path entry) {
        try {
            return Files.readAttributes(entry, BasicFileAttributes.class).isRegularFile();
        } catch (IOException unknown) {
            return !Files.isSymbolicLink(entry);
        }
    }

    @Override
    public void sync() throws IOException {
        try (FileChannel channel = await(this::openForSync)) {
            channel.force(true);
        }
        deletes.retry();
    }

    private FileChannel openForSync() throws IOException {
        try {
            return PortableFiles.openForSync(path);
        } catch (IOException e) {
            throw DiskErrors.translateWriteError(path.resolve(DirectoryLock.FILE), e); // on Windows it creates a file
        }
    }

    /** Waits for a free file descriptor if the directory is locked; otherwise fails immediately. */
    private <T> T await(FileDescriptors.OpenAction<T> opening) throws IOException {
        return !lock.isHeld() ? opening.open() : FileDescriptors.await(opening);
    }

    @Override
    public @Nullable String lock(String owner) throws IOException {
        try {
            String holder = lock.tryAcquire(owner);
            if (holder == null) {
                deletes.adopt(names());
            }
            return holder;
        } catch (IOException e) {
            throw DiskErrors.translateOpenError(path.resolve(DirectoryLock.FILE), e);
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
        deletes.close();
        lock.release();
    }
}
