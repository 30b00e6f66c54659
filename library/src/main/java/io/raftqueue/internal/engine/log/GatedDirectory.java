package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A log's view of its directory, which deletes only temporary files once the log has failed or is closed. Its memory may then disagree with
 * the disk, and an fsync may succeed only because an earlier one has consumed the error.
 *
 * <p>A refused deletion throws, so that the steps that depend on it do not run. The next start finds what a crash would have left.
 */
final class GatedDirectory implements DiskDirectory {
    private final DiskDirectory disk;
    private final FailureGate gate;

    GatedDirectory(DiskDirectory disk, FailureGate gate) {
        this.disk = disk;
        this.gate = gate;
    }

    @Override
    public void delete(String name) throws IOException {
        if (!name.endsWith(DataDirectory.TEMPORARY)) {
            gate.check();
        }
        disk.delete(name);
    }

    @Override
    public String path() {
        return disk.path();
    }

    @Override
    public DiskFile create(String name) throws IOException {
        return disk.create(name);
    }

    @Override
    public DiskFile open(String name) throws IOException {
        return disk.open(name);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        disk.rename(from, to);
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
