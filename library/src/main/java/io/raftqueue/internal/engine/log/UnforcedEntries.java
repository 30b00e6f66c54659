package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.consensus.Entry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entries that are not yet durable. Some are buffered, because the preceding segment is not durable or the disk was
 * full. The others are written but not fsynced; if the fsync fails, the file may lack them and they are buffered again.
 * Readers find all of them in the {@link TailCache}. The appending thread adds entries, and the sync thread writes the
 * buffered ones. No I/O is done under this object's lock.
 */
final class UnforcedEntries {
    /** Entries and their offset in a segment. */
    record Run(Segment segment, long offset, List<Entry> entries) {
        private long bytes() {
            return entries.stream().mapToLong(RecordFormat::sizeOf).sum();
        }

        private long last() {
            return entries.get(entries.size() - 1).index();
        }
    }

    private final TailCache tail;
    /** Written but not fsynced, oldest first. */
    @GuardedBy("this")
    private final Deque<Run> written = new ArrayDeque<>();
    /** All newer than those in {@link #written}. */
    @GuardedBy("this")
    private final Deque<Run> buffered = new ArrayDeque<>();

    @GuardedBy("this")
    private long bufferedBytes;
    /** The segment being written. Earlier segments are full and durable; later ones are still empty on disk. */
    @GuardedBy("this")
    private Segment writeSegment;
    /** The number of failed fsyncs. */
    @GuardedBy("this")
    private long failures;

    UnforcedEntries(TailCache tail, Segment writeSegment) {
        this.tail = tail;
        this.writeSegment = writeSegment;
    }

    synchronized Segment writeSegment() {
        return writeSegment;
    }

    synchronized long bufferedBytes() {
        return bufferedBytes;
    }

    /**
     * Adds entries at the end of their segment. Returns -1 if they were buffered. Otherwise the caller must write them
     * immediately and pass the returned value to {@link #onWriteAttempt}.
     */
    synchronized long add(Run added) {
        if (added.segment() == writeSegment && buffered.isEmpty()) {
            return failures;
        }
        buffer(added);
        return -1;
    }

    /**
     * Records the outcome of the caller's write.
     *
     * @param failureCount the value that {@link #add} returned
     * @param complete false if the disk was too full for all entries
     */
    synchronized void onWriteAttempt(Run run, long failureCount, boolean complete) {
        if (complete && failureCount == failures) {
            written.add(run);
            keepInMemory();
        } else {
            buffer(run);
        }
    }

    @GuardedBy("this")
    private void buffer(Run run) {
        buffered.add(run);
        bufferedBytes += run.bytes();
        keepInMemory();
    }

    /**
     * Returns the next buffered entries for this segment, or null if there are none. After null, appends write directly
     * to its file.
     */
    synchronized @Nullable Run next(Segment segment) {
        Run first = buffered.peek();
        if (first == null || first.segment() != segment) {
            writeSegment = segment;
            return null;
        }
        return first;
    }

    /** Records that the entries returned by {@link #next} were written. */
    synchronized void markWritten() {
        Run run = buffered.remove();
        bufferedBytes -= run.bytes();
        written.add(run);
    }

    /** Records that all entries up to this index are durable. */
    synchronized void markDurable(long index) {
        while (!written.isEmpty() && written.element().last() <= index) {
            written.remove();
        }
        keepInMemory();
    }

    /**
     * Buffers the written entries again after a failed fsync, because the next fsync would succeed even if the file
     * lacks them.
     */
    synchronized void onForceFailed() {
        failures++;
        while (!written.isEmpty()) {
            Run run = written.removeLast();
            buffered.addFirst(run);
            bufferedBytes += run.bytes();
        }
    }

    synchronized void clear(Segment active) {
        written.clear();
        buffered.clear();
        bufferedBytes = 0;
        writeSegment = active;
        keepInMemory();
    }

    @GuardedBy("this")
    private void keepInMemory() {
        Run first = written.isEmpty() ? buffered.peek() : written.peek();
        tail.pinFrom(first == null ? Long.MAX_VALUE : first.entries().get(0).index());
    }
}
