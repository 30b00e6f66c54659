package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.consensus.Entry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entries that are not surely on disk yet. Some wait to be written, because the segment before theirs is not on disk,
 * or because the disk had no room. The others are in their file, but not forced: if that fails, the file may lack them,
 * and they wait again. Readers find all of them in the {@link TailCache}. The appending thread adds them, and the forcing
 * thread writes what waits. No thread uses the disk while it has this object's lock.
 */
final class UnforcedEntries {
    /** Entries, and their place in a segment. */
    record Run(Segment segment, long at, List<Entry> entries) {
        private long bytes() {
            return entries.stream().mapToLong(RecordFormat::sizeOf).sum();
        }

        private long last() {
            return entries.get(entries.size() - 1).index();
        }
    }

    private final TailCache tail;
    /** In their files; the oldest first. */
    @GuardedBy("this")
    private final Deque<Run> written = new ArrayDeque<>();
    /** All newer than those in {@link #written}. */
    @GuardedBy("this")
    private final Deque<Run> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private long waitingBytes;
    /** The segments before this one are full and on disk. Later ones have no byte yet. */
    @GuardedBy("this")
    private Segment inFile;
    /** How often a force failed. */
    @GuardedBy("this")
    private long failures;

    UnforcedEntries(TailCache tail, Segment inFile) {
        this.tail = tail;
        this.inFile = inFile;
    }

    synchronized Segment inFile() {
        return inFile;
    }

    synchronized long waitingBytes() {
        return waitingBytes;
    }

    /**
     * Adds entries for the end of their segment. Returns -1 if they wait now. Otherwise the caller has to write them at
     * once, and passes the number to {@link #wrote}.
     */
    synchronized long add(Run added) {
        if (added.segment() == inFile && waiting.isEmpty()) {
            return failures;
        }
        await(added);
        return -1;
    }

    /**
     * The caller tried to write these entries.
     *
     * @param since what {@link #add} returned
     * @param whole false if there was no room for all of them
     */
    synchronized void wrote(Run run, long since, boolean whole) {
        if (whole && since == failures) {
            written.add(run);
            keepInMemory();
        } else {
            await(run);
        }
    }

    @GuardedBy("this")
    private void await(Run run) {
        waiting.add(run);
        waitingBytes += run.bytes();
        keepInMemory();
    }

    /** The next entries to write to this segment. Null if there are none: from now on, appends write to its file. */
    synchronized @Nullable Run next(Segment segment) {
        Run first = waiting.peek();
        if (first == null || first.segment() != segment) {
            inFile = segment;
            return null;
        }
        return first;
    }

    /** The entries that {@link #next} returned are in their file. */
    synchronized void written() {
        Run run = waiting.remove();
        waitingBytes -= run.bytes();
        written.add(run);
    }

    /** All entries up to this one are on disk. */
    synchronized void forced(long index) {
        while (!written.isEmpty() && written.element().last() <= index) {
            written.remove();
        }
        keepInMemory();
    }

    /** A force failed. The next one succeeds also if the file lacks what this one should have brought to the disk. */
    synchronized void forceFailed() {
        failures++;
        while (!written.isEmpty()) {
            Run run = written.removeLast();
            waiting.addFirst(run);
            waitingBytes += run.bytes();
        }
    }

    synchronized void clear(Segment active) {
        written.clear();
        waiting.clear();
        waitingBytes = 0;
        inFile = active;
        keepInMemory();
    }

    @GuardedBy("this")
    private void keepInMemory() {
        Run first = written.isEmpty() ? waiting.peek() : written.peek();
        tail.keepFrom(first == null ? Long.MAX_VALUE : first.entries().get(0).index());
    }
}
