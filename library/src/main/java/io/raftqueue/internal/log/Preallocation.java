package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFile;
import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Preallocates zero-filled, fsynced segment files. An append then changes no file metadata, its fsync is fast, and a
 * full disk is detected before an entry is written.
 */
final class Preallocation {
    /** Size of the first segment of a new log. It is small, so that the first start is fast. */
    private static final int FIRST_SEGMENT = 4 << 20;
    /** Zeros are fsynced in chunks of this size, so that no other fsync waits for all of them. */
    private static final int PIECE = 1 << 20;
    /** The minimum segment size, and the minimum free space left for snapshots, which are needed to reclaim space. */
    private static final long SMALLEST = 64 << 10;

    private final LogParts parts;
    private final int segmentBytes;
    private final Executor background;

    @GuardedBy("this")
    private final Deque<Segment> ready = new ArrayDeque<>();

    @GuardedBy("this")
    private long nextSequence = 1;

    private final AtomicBoolean asked = new AtomicBoolean();
    private volatile long readyRoom;
    private volatile long readyBytes;
    private volatile boolean lacksRoom;

    @GuardedBy("this")
    private long nextBytes;

    @GuardedBy("this")
    private boolean closed;

    Preallocation(LogParts parts, Executor background) {
        this.parts = parts;
        this.segmentBytes = parts.options.segmentBytes();
        this.nextBytes = segmentBytes;
        this.background = background;
    }

    /** Adds an empty segment that recovery found after the last one with entries. */
    synchronized void found(Segment empty) {
        ready.add(empty);
        noteReady();
    }

    @GuardedBy("this")
    private void noteReady() {
        Segment first = ready.peek();
        readyRoom = first == null ? 0 : first.room();
        readyBytes = ready.stream().mapToLong(segment -> segment.capacity).sum();
    }

    /** Returns the size of the preallocated segments. Thread-safe. */
    long bytes() {
        return readyBytes;
    }

    synchronized void sequenceUsed(long sequence) {
        nextSequence = Math.max(nextSequence, sequence + 1);
    }

    /** Returns the first segment of a log. It is small; later ones grow to the full size. */
    synchronized Segment first() throws IOException {
        Segment segment = ready.poll();
        noteReady();
        if (segment != null) {
            return segment;
        }
        nextBytes = Math.min(segmentBytes, FIRST_SEGMENT);
        return makeWithReserve(0);
    }

    /** Creates the next segment, which is smaller on a nearly full disk. */
    @GuardedBy("this")
    private Segment makeNext(long needed) throws IOException {
        long capacity = needed > nextBytes ? Math.max(segmentBytes, needed) : nextBytes;
        while (true) {
            try {
                Segment segment = write(capacity);
                nextBytes = Math.min(segmentBytes, capacity * 2);
                lacksRoom &= capacity < segmentBytes;
                return segment;
            } catch (DiskFullException full) {
                lacksRoom = true;
                capacity /= 2;
                if (capacity < Math.max(needed, SMALLEST)) {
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
                ready.remove().delete();
            }
        }
        Segment segment = ready.poll();
        noteReady();
        if (segment != null) {
            return segment;
        }
        return mayUseReserve(needed) ? makeWithReserve(needed) : makeNext(needed);
    }

    @GuardedBy("this")
    private Segment makeWithReserve(long needed) throws IOException {
        try {
            return makeNext(needed);
        } catch (DiskFullException full) {
            if (!parts.reserve.giveUp(full)) {
                throw full;
            }
            return makeNext(needed);
        }
    }

    /** Whether a next segment with capacity for this many bytes exists or can be created. */
    boolean roomFor(long bytes) {
        if (bytes <= readyRoom) {
            return true;
        }
        prepareAhead();
        try {
            boolean small = mayUseReserve(bytes);
            long segments = small ? 2 * Math.max(SMALLEST, bytes) : bytes + 2L * segmentBytes;
            return parts.disk.usableBytes() >= segments + margin(segmentBytes) || (small && parts.reserve.isThere());
        } catch (IOException e) {
            throw parts.gate.fail("checking the free space", e);
        }
    }

    /** Whether the disk had no space for a full-sized segment. */
    boolean lacksRoom() {
        return lacksRoom;
    }

    /**
     * Whether an entry of this size may use the reserve. Small entries may, because takes, purges and deletions free
     * space. A large entry is a send, and can be rejected.
     */
    private boolean mayUseReserve(long bytes) {
        return bytes <= Math.max(2 * SMALLEST, segmentBytes / 8);
    }

    /** Returns an unused segment to the pool. Release the newest first. */
    synchronized void giveBack(Segment unused) throws IOException {
        if (unused.capacity <= segmentBytes) {
            ready.addFirst(unused);
            noteReady();
        } else {
            unused.delete();
        }
    }

    /** Starts creating a segment on the background thread if none is ready. Does not block. */
    void prepareAhead() {
        if (readyRoom == 0 && asked.compareAndSet(false, true)) {
            background.execute(this::prepare);
        }
    }

    private synchronized void prepare() {
        try {
            if (ready.isEmpty() && !closed && parts.gate.cause() == null) {
                ready.add(makeNext(0));
                noteReady();
            }
        } catch (DiskFullException noRoomYet) {
            // The append that needs the segment retries, and is rejected if the disk is still full.
            readyRoom = 0;
        } catch (IOException e) {
            parts.gate.fail("preallocating the next segment", e);
        } finally {
            asked.set(false);
        }
    }

    @GuardedBy("this")
    private Segment write(long capacity) throws IOException {
        if (closed) {
            throw new IOException("the log is closed");
        }
        requireRoom(parts.disk, capacity + margin(segmentBytes));
        long sequence = nextSequence;
        String name = SegmentHeader.fileName(sequence);
        writeZeros(parts.disk, name + DataDirectory.TEMPORARY, capacity, file -> {
            file.writeFully(
                    SegmentHeader.encode(
                            SegmentHeader.Kind.LOG, sequence, capacity, 0, parts.incarnation, parts.checksum),
                    0);
        });
        parts.disk.rename(name + DataDirectory.TEMPORARY, name);
        parts.disk.sync();
        nextSequence = sequence + 1;
        return new Segment(parts.disk, name, sequence, capacity);
    }

    static void requireRoom(DiskDirectory disk, long bytes) throws IOException {
        long usable = disk.usableBytes();
        if (usable < bytes) {
            throw new DiskFullException(usable + " bytes are free, " + bytes + " are needed");
        }
    }

    /** Returns the free space to leave for snapshots, which are much smaller than a segment. */
    static long margin(long segmentBytes) {
        return Math.max(SMALLEST, segmentBytes / 8);
    }

    interface Head {
        void write(DiskFile file) throws IOException;
    }

    static void writeZeros(DiskDirectory disk, String name, long bytes, Head head) throws IOException {
        boolean done = false;
        disk.delete(name);
        try (DiskFile file = disk.create(name)) {
            for (long at = 0; at < bytes; at += PIECE) {
                Segment.zero(file, at, Math.min(bytes, at + PIECE));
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
