package io.raftqueue.internal.engine.log.disk;

import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A view of a directory that closes the files of a recovery that has failed. The process goes on to replace such a log, and an
 * open file would keep its disk space.
 */
public final class OpeningDirectory implements DiskDirectory {
    /** Opens files through the directory, and may keep using it. */
    public interface Opening<T> {
        T open(DiskDirectory disk) throws IOException;
    }

    private final DiskDirectory disk;
    private final Queue<DiskFile> files = new ConcurrentLinkedQueue<>();
    private volatile boolean succeeded;

    private OpeningDirectory(DiskDirectory disk) {
        this.disk = disk;
    }

    /** Runs the opening. If it throws, closes all files that it has opened. */
    public static <T> T run(DiskDirectory disk, Opening<T> opening) throws IOException {
        var view = new OpeningDirectory(disk);
        try {
            T opened = opening.open(view);
            view.succeeded = true;
            return opened;
        } finally {
            if (!view.succeeded) {
                view.files.forEach(DiskFile::close);
            }
            view.files.clear();
        }
    }

    private DiskFile track(DiskFile file) {
        if (!succeeded) {
            files.add(file);
        }
        return file;
    }

    @Override
    public DiskFile create(String name) throws IOException {
        return track(disk.create(name));
    }

    @Override
    public DiskFile open(String name) throws IOException {
        return track(disk.open(name));
    }

    @Override
    public String path() {
        return disk.path();
    }

    @Override
    public void rename(String from, String to) throws IOException {
        disk.rename(from, to);
    }

    @Override
    public void delete(String name) throws IOException {
        disk.delete(name);
    }

    @Override
    public void checkFilesInUse(Predicate<String> selected) throws IOException {
        disk.checkFilesInUse(selected);
    }

    @Override
    public List<String> list() throws IOException {
        return disk.list();
    }

    @Override
    public void sync() throws IOException {
        disk.sync();
    }

    @Override
    public @Nullable String lock(String owner) throws IOException {
        return disk.lock(owner);
    }

    @Override
    public @Nullable String lockedBy() throws IOException {
        return disk.lockedBy();
    }

    @Override
    public long usableBytes() throws IOException {
        return disk.usableBytes();
    }

    @Override
    public long totalBytes() throws IOException {
        return disk.totalBytes();
    }

    @Override
    public void close() {
        disk.close();
    }
}
