package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Preallocates zero-filled, fsynced segment files. An append then changes no file metadata, its fsync is fast, and a
 * full disk is detected before an entry is written.
 *
 * <p>Under a heavy {@link WriteLoad} the zeros would halve the throughput, so segments are created as sparse files while
 * the disk has plenty of space. Holes read as zeros, so both kinds have the same content, and recovery does not
 * distinguish them. If the disk fills up nevertheless, {@link LogWriter} handles it as on a copy-on-write file system.
 */
final class SegmentPreallocator {
    /** Size of the first segment of a new log. It is small, so that the first start is fast. */
    private static final int FIRST_SEGMENT_BYTES = 4 << 20;
    /** Zeros are fsynced in chunks of this size, so that no other fsync waits for all of them. */
    private static final int CHUNK_BYTES = 1 << 20;
    /** The minimum segment size, and the minimum free space left for snapshots, which are needed to reclaim space. */
    private static final long MIN_SEGMENT_BYTES = 64 << 10;

    /** A sparse segment reserves no space, so it is created only if this many segments fit on the disk. */
    private static final int MIN_FREE_SEGMENTS_FOR_HOLES = 32;

    final WriteLoad load = new WriteLoad();

    private final LogComponents parts;
    private final int segmentBytes;
    private final Executor background;

    @GuardedBy("this")
    private final Deque<Segment> ready = new ArrayDeque<>();

    @GuardedBy("this")
    private long nextSequence = 1;

    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile long readyCapacity;
    private volatile long readyBytes;
    private volatile boolean readyHasHoles;
    private volatile boolean lowOnSpace;

    @GuardedBy("this")
    private long nextBytes;

    @GuardedBy("this")
    private boolean closed;

    SegmentPreallocator(LogComponents parts, Executor background) {
        this.parts = parts;
        this.segmentBytes = parts.options.segmentBytes();
        this.nextBytes = segmentBytes;
        this.background = background;
    }

    /** Adds an empty segment that recovery found after the last one with entries. */
    synchronized void addRecovered(Segment empty) {
        empty.closeIfIdle(); // a crash can leave many, and an idle log never gets to use them
        ready.add(empty);
        updateReadyStats();
    }

    @GuardedBy("this")
    private void updateReadyStats() {
        Segment first = ready.peek();
        readyHasHoles = first != null && first.hasHoles;
        readyCapacity = first == null ? 0 : first.remaining();
        readyBytes = ready.stream().mapToLong(segment -> segment.capacity).sum();
    }

    /** Removes the oldest ready segment. The statistics change with it, because the caller's next step may fail. */
    @GuardedBy("this")
    private Segment removeReady() {
        Segment segment = ready.remove();
        updateReadyStats();
        return segment;
    }

    /** Returns the size of the preallocated segments. Thread-safe. */
    long bytes() {
        return readyBytes;
    }

    /** Whether the load is light, and a zero-filled segment with capacity for this many bytes is ready for it. */
    boolean hasFilledSegmentFor(long bytes) {
        return !load.isHeavy() && !readyHasHoles && bytes <= readyCapacity;
    }

    private boolean needsRefill() {
        return readyHasHoles && !load.isHeavy();
    }

    synchronized void sequenceUsed(long sequence) {
        nextSequence = Math.max(nextSequence, sequence + 1);
    }

    /** Returns the first segment of a log. It is small; later ones grow to the full size. */
    synchronized Segment first() throws IOException {
        if (!ready.isEmpty()) {
            return removeReady();
        }
        nextBytes = Math.min(segmentBytes, FIRST_SEGMENT_BYTES);
        return createWithReserve(0);
    }

    /** Creates the next segment, which is smaller on a nearly full disk. */
    @GuardedBy("this")
    private Segment createNext(long needed) throws IOException {
        long capacity = needed > nextBytes ? Math.max(segmentBytes, needed) : nextBytes;
        while (true) {
            try {
                Segment segment = write(capacity, margin(segmentBytes));
                nextBytes = Math.min(segmentBytes, capacity * 2);
                lowOnSpace &= capacity < segmentBytes;
                return segment;
            } catch (DiskFullException full) {
                lowOnSpace = true;
                capacity /= 2;
                if (capacity < Math.max(needed, MIN_SEGMENT_BYTES)) {
                    nextBytes = segmentBytes;
                    throw full;
                }
            }
        }
    }

    synchronized Segment take(long recordBytes) throws IOException {
        long needed = SegmentHeader.BYTES + recordBytes;
        Segment first = ready.peek();
        if (first != null && first.capacity < needed) {
            // The log is in the order of the sequence numbers, so older empty segments cannot be used after the new
            // one.
            while (!ready.isEmpty()) {
                removeReady().delete();
            }
        }
        if (!ready.isEmpty()) {
            return removeReady();
        }
        if (!mayUseReserve(needed)) {
            return createNext(needed);
        }
        try {
            return createWithReserve(needed);
        } catch (DiskFullException full) {
            return write(Math.max(needed, MIN_SEGMENT_BYTES), lastMargin());
        }
    }

    /**
     * Returns the free space that small entries must leave once the reserve is gone. It is less than the {@link #margin}, because
     * a snapshot frees nothing before a take or a purge has been written. But a snapshot that fits now must still fit then.
     */
    private long lastMargin() throws IOException {
        long margin = margin(segmentBytes);
        long snapshot = parts.snapshots.newestBytes();
        return snapshot > parts.disk.usableBytes() ? margin / 2 : Math.max(margin / 2, Math.min(margin, snapshot));
    }

    @GuardedBy("this")
    private Segment createWithReserve(long needed) throws IOException {
        try {
            return createNext(needed);
        } catch (DiskFullException full) {
            if (!parts.reserve.release(full)) {
                throw full;
            }
            return createNext(needed);
        }
    }

    /** Whether a next segment with capacity for this many bytes exists or can be created. */
    boolean hasSpaceFor(long bytes) {
        if (bytes <= readyCapacity) {
            return true;
        }
        preallocateAsync();
        try {
            if (!mayUseReserve(bytes)) {
                return parts.disk.usableBytes() >= bytes + 2L * segmentBytes + margin(segmentBytes);
            }
            return parts.reserve.isPresent()
                    || parts.disk.usableBytes() >= 2 * Math.max(MIN_SEGMENT_BYTES, bytes) + lastMargin();
        } catch (IOException e) {
            throw parts.gate.fail("checking the free space", e);
        }
    }

    /** Whether the disk had no space for a full-sized segment. */
    boolean lowOnSpace() {
        return lowOnSpace;
    }

    /**
     * Whether an entry of this size may use the reserve. Small entries may, because takes, purges and deletions free
     * space. A large entry is a send, and can be rejected.
     */
    private boolean mayUseReserve(long bytes) {
        return bytes <= maxSmallEntryBytes();
    }

    long maxSmallEntryBytes() {
        return Math.max(2 * MIN_SEGMENT_BYTES, segmentBytes / 8);
    }

    /** Returns an unused segment to the pool. Release the newest first. */
    synchronized void release(Segment unused) throws IOException {
        if (unused.capacity <= segmentBytes) {
            ready.addFirst(unused);
            updateReadyStats();
        } else {
            unused.delete();
        }
    }

    /** Starts creating a segment on the background thread if none of the right kind is ready. Does not block. */
    void preallocateAsync() {
        if ((readyCapacity == 0 || needsRefill()) && scheduled.compareAndSet(false, true)) {
            background.execute(this::prepare);
        }
    }

    private synchronized void prepare() {
        try {
            if (closed || parts.gate.cause() != null) {
                return;
            }
            if (needsRefill()) {
                removeReady().delete();
            }
            if (ready.isEmpty()) {
                ready.add(createNext(0));
                updateReadyStats();
            }
        } catch (DiskFullException diskFull) {
            // The append that needs the segment retries, and is rejected if the disk is still full.
        } catch (IOException e) {
            parts.gate.fail("preallocating the next segment", e);
        } finally {
            scheduled.set(false);
        }
    }

    @GuardedBy("this")
    private Segment write(long capacity, long keptFree) throws IOException {
        if (closed) {
            throw new IOException("the log is closed");
        }
        requireFreeSpace(parts.disk, capacity + keptFree);
        long sequence = nextSequence;
        String name = SegmentHeader.fileName(sequence);
        boolean holes = load.isHeavy()
                && parts.disk.usableBytes() >= MIN_FREE_SEGMENTS_FOR_HOLES * Math.max(capacity, segmentBytes);
        writeZeros(parts.disk, name + DataDirectory.TEMPORARY, holes ? 0 : capacity, file -> {
            if (holes) {
                Segment.zero(file, capacity - 1, capacity); // sets the size, which recovery checks
            }
            file.writeFully(
                    SegmentHeader.encode(
                            SegmentHeader.Kind.LOG, sequence, capacity, 0, parts.incarnation, parts.checksum),
                    0);
        });
        parts.disk.rename(name + DataDirectory.TEMPORARY, name);
        parts.disk.sync();
        nextSequence = sequence + 1;
        return new Segment(parts.disk, name, sequence, capacity, holes);
    }

    static void requireFreeSpace(DiskDirectory disk, long bytes) throws IOException {
        long usable = disk.usableBytes();
        if (usable < bytes) {
            throw new DiskFullException(usable + " bytes are free, " + bytes + " are needed");
        }
    }

    /** Returns the free space to leave for snapshots, which are much smaller than a segment. */
    static long margin(long segmentBytes) {
        return Math.max(MIN_SEGMENT_BYTES, segmentBytes / 8);
    }

    interface HeaderWriter {
        void write(DiskFile file) throws IOException;
    }

    static void writeZeros(DiskDirectory disk, String name, long bytes, HeaderWriter head) throws IOException {
        boolean done = false;
        disk.delete(name);
        try (DiskFile file = disk.create(name)) {
            for (long at = 0; at < bytes; at += CHUNK_BYTES) {
                Segment.zero(file, at, Math.min(bytes, at + CHUNK_BYTES));
                file.force();
            }
            head.write(file);
            file.force();
            done = true;
        } finally {
            if (!done) {
                disk.delete(name);
            }
        }
    }

    synchronized void close() {
        closed = true;
        ready.forEach(Segment::close);
    }
}
