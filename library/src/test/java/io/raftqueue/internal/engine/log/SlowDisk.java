package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * A disk that can stall one operation by running a task before it, on the calling thread. Operations are named like
 * "create name", "write name", "read name", "force name", "rename from to", "delete name", "sync". Other threads can
 * use the disk meanwhile. An {@link UncheckedIOException} from the task fails the operation.
 */
final class SlowDisk implements DiskDirectory {
    private record Delay(Predicate<String> operation, Runnable task) {}

    private final DiskDirectory disk;
    private final AtomicReference<Delay> next = new AtomicReference<>();
    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong reads = new AtomicLong();

    private volatile boolean skipZeros;

    SlowDisk(DiskDirectory disk) {
        this.disk = disk;
    }

    /** Runs the task before the next operation of this kind, once. */
    void before(Predicate<String> operation, Runnable task) {
        next.set(new Delay(operation, task));
    }

    /** Blocks the next operation of this kind until the latch opens. The result completes once it is blocked. */
    CompletableFuture<Void> stallBefore(Predicate<String> operation, CountDownLatch resume) {
        var stalled = new CompletableFuture<Void>();
        before(operation, () -> {
            stalled.complete(null);
            Threads.waitFor(resume);
        });
        return stalled;
    }

    long bytesRead() {
        return bytesRead.get();
    }

    /** Leaves holes in snapshot files in place of zeros, so that a huge one takes no space. */
    void skipZerosOfSnapshots() {
        skipZeros = true;
    }

    long reads() {
        return reads.get();
    }

    private void beforeOperation(String operation) throws IOException {
        Delay delay = next.get();
        if (delay != null && delay.operation.test(operation) && next.compareAndSet(delay, null)) {
            try {
                delay.task.run();
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }
    }

    @Override
    public String path() {
        return disk.path();
    }

    @Override
    public DiskFile create(String name) throws IOException {
        beforeOperation("create " + name);
        synchronized (disk) {
            return new SlowFile(disk.create(name));
        }
    }

    @Override
    public DiskFile open(String name) throws IOException {
        beforeOperation("open " + name);
        synchronized (disk) {
            return new SlowFile(disk.open(name));
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        beforeOperation("rename " + from + " " + to);
        synchronized (disk) {
            disk.rename(from, to);
        }
    }

    @Override
    public void delete(String name) throws IOException {
        beforeOperation("delete " + name);
        synchronized (disk) {
            disk.delete(name);
        }
    }

    @Override
    public List<String> list() throws IOException {
        synchronized (disk) {
            return disk.list();
        }
    }

    @Override
    public void sync() throws IOException {
        beforeOperation("sync");
        synchronized (disk) {
            disk.sync();
        }
    }

    @Override
    public String lock(String owner) throws IOException {
        synchronized (disk) {
            return disk.lock(owner);
        }
    }

    @Override
    public String lockedBy() throws IOException {
        return disk.lockedBy();
    }

    @Override
    public long usableBytes() throws IOException {
        synchronized (disk) {
            return disk.usableBytes();
        }
    }

    @Override
    public long totalBytes() throws IOException {
        return disk.totalBytes();
    }

    @Override
    public void close() {
        synchronized (disk) {
            disk.close();
        }
    }

    private final class SlowFile implements DiskFile {
        private final DiskFile file;

        SlowFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public String name() {
            return file.name();
        }

        @Override
        public long size() throws IOException {
            synchronized (disk) {
                return file.size();
            }
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            beforeOperation("write " + name());
            int length = source.remaining();
            if (skipZeros && name().startsWith("snapshot-") && source.equals(ByteBuffer.allocate(length))) {
                source.position(source.limit());
                return length;
            }
            synchronized (disk) {
                return file.write(source, position);
            }
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            beforeOperation("read " + name());
            synchronized (disk) {
                int read = file.read(target, position);
                bytesRead.addAndGet(read);
                reads.incrementAndGet();
                return read;
            }
        }

        @Override
        public void force() throws IOException {
            beforeOperation("force " + name());
            synchronized (disk) {
                file.force();
            }
        }

        @Override
        public void close() {
            synchronized (disk) {
                file.close();
            }
        }
    }
}
