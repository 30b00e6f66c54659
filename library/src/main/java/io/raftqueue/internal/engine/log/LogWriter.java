package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Writes the log: one positional write per append, one fsync for several appends (group commit), and truncation. One
 * thread appends while another fsyncs; every operation that changes files takes the lock that fsync holds.
 *
 * <p>A segment is first written when its predecessor is full and durable, so only the last segment can end in a torn
 * write; recovery relies on this. Appends do not wait for that: entries for later segments are buffered in
 * {@link UnforcedEntries} until the fsync catches up. This absorbs only a short disk stall, because one segment is
 * preallocated and an append that needs another blocks until it is created. A leader that blocks for long is replaced.
 *
 * <p>A sparse segment, and any segment on a file system that copies on write or shares blocks, needs free space even for
 * writes inside it. If there is none, the entries are buffered in the same way, and appends are rejected until a sync has
 * written them.
 */
final class LogWriter {
    private static final int BUFFER = 1 << 20;
    private static final int FORCING_BUFFER = 256 << 10;
    /** The number of buffered bytes at which appends block on the disk. */
    private static final long MAX_UNWRITTEN_BYTES = MemoryLimits.ofThisProcess().unwrittenLog();

    private final LogComponents parts;
    private final RecordOutput appending;
    /** Writes buffered entries. The appending thread may write concurrently. */
    @GuardedBy("files")
    private final RecordOutput forcing;

    final ReentrantLock files = new ReentrantLock();

    private final UnforcedEntries unforced;
    /** The error that left the last sync incomplete, or null if it completed. */
    private volatile @Nullable DiskFullException diskFullError;

    private volatile long written;
    private volatile long durable;

    /** The bytes appended since the last sync. */
    private final AtomicLong unsyncedBytes = new AtomicLong();

    LogWriter(LogComponents parts, long last) {
        this.parts = parts;
        this.written = last;
        this.durable = last;
        int segmentBytes = parts.options.segmentBytes();
        this.appending = new RecordOutput(parts.checksum, Math.min(BUFFER, segmentBytes));
        this.forcing = new RecordOutput(parts.checksum, Math.min(FORCING_BUFFER, segmentBytes));
        this.unforced = new UnforcedEntries(parts.tail, parts.segments.active());
    }

    long written() {
        return written;
    }

    long durable() {
        return durable;
    }

    /** Whether earlier entries are waiting for disk space, in which case appends are rejected. */
    boolean isDiskFull() {
        return diskFullError != null;
    }

    private NoSpaceException noSpace(long index, DiskFullException full) {
        return new NoSpaceException(
                "not enough disk space in " + parts.disk.path() + " (" + full.getMessage() + "): entry " + index
                        + " was not written. The log resumes when space is available",
                full);
    }

    void append(List<Entry> entries) {
        DiskFullException full = diskFullError;
        if (full != null) {
            throw noSpace(entries.get(0).index(), full);
        }
        Segment active = parts.segments.active();
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += RecordFormat.sizeOf(entry);
        }
        if (active.isEmpty() && bytes > active.remaining()) {
            sync(); // this segment may be skipped, so everything before it must be durable
        }
        // Small fsyncs are slower in a sparse segment, and would take long to fill it. Its unused rest costs no space.
        boolean rollEarly = active.hasHoles && !active.isEmpty() && parts.preallocation.hasFilledSegmentFor(bytes);
        // Each snapshot rewrites the runs of the active segment, and those of a topic can be many times its size.
        rollEarly |= active.hasRuns()
                && active.runs().diskBytes() > active.capacity / 2
                && parts.preallocation.bytes() > bytes
                && !parts.preallocation.lowOnSpace();
        long remaining = rollEarly ? 0 : active.remaining();
        Map<Segment, List<Entry>> assignments =
                bytes <= remaining ? Map.of(active, entries) : assignSegments(entries, remaining);
        unsyncedBytes.addAndGet(bytes);
        try {
            for (Map.Entry<Segment, List<Entry>> assignment : assignments.entrySet()) {
                append(assignment.getKey(), assignment.getValue());
            }
        } catch (IOException e) {
            throw parts.gate.fail(
                    "appending entry " + entries.get(0).index() + " to " + parts.segments.active().name, e);
        }
        parts.preallocation.preallocateAsync();
    }

    private void append(Segment segment, List<Entry> entries) throws IOException {
        if (segment != parts.segments.active()) {
            rollTo(segment);
        }
        UnforcedEntries.Run run = new UnforcedEntries.Run(segment, segment.end(), List.copyOf(entries));
        long failureCount = unforced.add(run);
        if (failureCount >= 0) {
            unforced.onWriteAttempt(run, failureCount, write(run));
        }
        for (Entry entry : entries) {
            parts.tail.add(entry); // first, because it may be only in this cache
            BlockChecksums.onAppend(parts.metadata, segment, segment.end(), entry);
            segment.recordAppend(entry.index(), RecordFormat.sizeOf(entry));
        }
        written = entries.get(entries.size() - 1).index();
    }

    /** Writes a run. Returns false if the disk is full, in which case the write may be partial. */
    private boolean write(UnforcedEntries.Run run) throws IOException {
        try {
            appending.write(run.segment().file(), run.offset(), run.entries(), durable);
            return true;
        } catch (DiskFullException full) {
            return false;
        }
    }

    /** Assigns entries to segments, and takes all new segments before anything is written. */
    private Map<Segment, List<Entry>> assignSegments(List<Entry> entries, long remainingInActive) {
        Map<Segment, List<Entry>> assignments = new LinkedHashMap<>();
        Deque<Segment> taken = new ArrayDeque<>();
        Segment segment = parts.segments.active();
        long remaining = remainingInActive;
        for (Entry entry : entries) {
            long size = RecordFormat.sizeOf(entry);
            if (size > remaining) {
                segment = takeSegment(entry, size, taken);
                taken.add(segment);
                remaining = segment.remaining();
            }
            remaining -= size;
            assignments.computeIfAbsent(segment, first -> new ArrayList<>()).add(entry);
        }
        return assignments;
    }

    private Segment takeSegment(Entry entry, long size, Deque<Segment> takenBefore) {
        try {
            return parts.preallocation.take(size);
        } catch (DiskFullException e) {
            releaseSegments(takenBefore);
            throw noSpace(entry.index(), e);
        } catch (IOException e) {
            throw parts.gate.fail("creating the segment for entry " + entry.index(), e);
        }
    }

    private void releaseSegments(Deque<Segment> taken) {
        try {
            while (!taken.isEmpty()) {
                parts.preallocation.release(taken.removeLast());
            }
        } catch (IOException e) {
            throw parts.gate.fail("releasing unused segments", e);
        }
    }

    private void rollTo(Segment next) throws IOException {
        Segment full = parts.segments.active();
        parts.segments.add(next);
        if (full.isEmpty()) { // the first record was larger than this segment
            files.lock();
            try {
                forceAll();
                parts.segments.remove(full);
                full.delete();
            } finally {
                files.unlock();
            }
        } else if (unforced.bufferedBytes() >= MAX_UNWRITTEN_BYTES) {
            trySync();
        }
    }

    /**
     * Makes all appended entries durable.
     *
     * @throws NoSpaceException if entries are still waiting for disk space; they stay buffered
     */
    void sync() {
        syncUpTo(Long.MAX_VALUE);
    }

    /** Like {@link #sync()}, unless this entry is durable, or a running fsync makes it so. */
    void syncUpTo(long index) {
        if (!trySync(index)) {
            throw new NoSpaceException(
                    "not enough disk space in " + parts.disk.path() + " for entries " + (durable + 1) + " to "
                            + written,
                    diskFullError);
        }
    }

    private boolean trySync() {
        return trySync(Long.MAX_VALUE);
    }

    private boolean trySync(long index) {
        parts.gate.check();
        if (durable >= Math.min(written, index)) {
            return true;
        }
        files.lock();
        try {
            if (durable < index) {
                parts.preallocation.load.onSync(unsyncedBytes.getAndSet(0));
                forceAll();
            }
            return true;
        } catch (DiskFullException full) {
            return false;
        } catch (IOException e) {
            throw parts.gate.fail("syncing entries " + (durable + 1) + " to " + written + " to disk", e);
        } finally {
            files.unlock();
        }
    }

    /** Fsyncs each segment, then writes the buffered entries of the next one. */
    @GuardedBy("files")
    private void forceAll() throws IOException {
        try {
            forceEach();
        } catch (DiskFullException full) {
            if (!releaseReserve(full)) {
                diskFullError = full;
                throw full;
            }
            forceAll();
        }
        diskFullError = null;
    }

    private boolean releaseReserve(DiskFullException full) throws IOException {
        try {
            return parts.reserve.release(full);
        } catch (DiskFullException again) { // from the deletion or its fsync; the caller reports the first error
            return false;
        }
    }

    @GuardedBy("files")
    private void forceEach() throws IOException {
        Segment segment = unforced.writeSegment();
        // A segment with a successor is full, so it needs no further fsync.
        for (Segment next = parts.segments.after(segment); next != null; next = parts.segments.after(segment)) {
            force(segment);
            writeBuffered(next);
            segment = next;
        }
        force(segment);
    }

    @GuardedBy("files")
    private void force(Segment segment) throws IOException {
        long target = Math.min(written, segment.lastIndex());
        if (durable >= target) {
            return;
        }
        writeBuffered(segment); // entries buffered while the disk was full
        if (parts.options.fsync()) {
            try {
                segment.file().force();
            } catch (DiskFullException full) {
                unforced.onForceFailed();
                throw full;
            }
        }
        // If another thread failed concurrently, the data of this fsync may be lost too.
        parts.gate.check();
        parts.watermark.write(parts.state.generation(), target);
        durable = target;
        unforced.markDurable(target);
    }

    @GuardedBy("files")
    private void writeBuffered(Segment next) throws IOException {
        for (UnforcedEntries.Run run = unforced.next(next); run != null; run = unforced.next(next)) {
            forcing.write(next.file(), run.offset(), run.entries(), durable);
            unforced.markWritten();
        }
    }

    /** Stores the commit index even if there is nothing new to fsync. */
    void storeCommitted() throws IOException {
        files.lock();
        try {
            parts.gate.check(); // a truncation that failed meanwhile has left the durable index too high
            if (parts.watermark.hasNewerCommit(durable)) {
                parts.watermark.write(parts.state.generation(), durable);
            }
        } finally {
            files.unlock();
        }
    }

    /**
     * Returns the full segments up to this committed entry. Waits for a truncation, which can make one of them the
     * last.
     */
    List<Segment> fullSegmentsUpTo(long committed) {
        files.lock();
        try {
            Segment[] all = parts.segments.all();
            int full = 0;
            while (full < all.length - 1 && !all[full].isEmpty() && all[full].lastIndex() <= committed) {
                full++;
            }
            return List.of(all).subList(0, full);
        } finally {
            files.unlock();
        }
    }

    void truncateFrom(long index) {
        files.lock();
        try {
            forceAll(); // so that all remaining entries are durable and none is buffered
            long offset = offsetOf(index);
            try {
                parts.reserve.useFor(() -> parts.state.beginTruncation(index));
                // The deleted records prove that the earlier ones were durable, so the watermark must take over first.
                long remaining = Math.min(durable, index - 1);
                parts.watermark.write(parts.state.generation(), remaining);
                parts.watermark.force();
                truncateFiles(index, offset);
                parts.reserve.useFor(parts.state::endTruncation);
                written = index - 1;
                durable = remaining;
                unforced.clear(parts.segments.active());
            } catch (RuntimeException | Error e) {
                parts.gate.abort(e); // or closing would store the old durable index under the new generation
                throw e;
            }
        } catch (IOException e) {
            throw parts.gate.fail("truncating the log at entry " + index, e);
        } finally {
            files.unlock();
        }
    }

    private long offsetOf(long index) throws IOException {
        Segment segment = parts.segments.containing(index);
        if (segment == null) {
            throw new IllegalArgumentException("entry " + index + " is not in the log");
        }
        return parts.records.header(segment, index).recordStart();
    }

    /**
     * Deletes segments newest first, then zeroes and fsyncs the tail of the last remaining one. Even that may need disk
     * space, which the reserve provides.
     */
    private void truncateFiles(long index, long offset) throws IOException {
        Segment[] all = parts.segments.all();
        for (int i = all.length - 1; i >= 0; i--) {
            Segment segment = all[i];
            if (!segment.isEmpty() && segment.firstIndex() <= index) {
                long end = segment.end();
                segment.truncate(index, offset);
                parts.reserve.useFor(() -> segment.zero(offset, end));
                break;
            }
            parts.segments.remove(segment);
            parts.reserve.useFor(segment::delete);
        }
        parts.reserve.useFor(parts.disk::sync);
    }

    void resetTo(long index) throws IOException {
        written = index;
        durable = index;
        // Otherwise a start that does not find the snapshot would take the empty log for a new one.
        parts.watermark.write(parts.state.generation(), index);
        parts.watermark.force();
        unforced.clear(parts.segments.active());
        diskFullError = null; // the entries that were waiting for space are gone
    }

    /** Flushes the log. Entries that do not fit on the disk are dropped; they were never acknowledged. */
    void close() throws IOException {
        boolean stored = trySync();
        if (!stored) { // rewrites the entries whose fsync failed
            stored = trySync();
        }
        if (stored) {
            storeCommitted();
            parts.watermark.force();
        }
    }
}
