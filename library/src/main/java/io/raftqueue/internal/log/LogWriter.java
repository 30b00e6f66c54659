package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Writes the log: appends by one positional write for each call, forces several appends together, truncates. One thread
 * appends while another one forces; every operation that changes files takes the lock that forcing holds.
 *
 * <p>A segment gets its first byte when the one before is full and on disk, so only the last one can end in an
 * incomplete write: recovery relies on it. Appends do not wait for that. What they add to later segments stays in
 * memory, see {@link UnforcedEntries}, until the next force has come so far. That bridges a short stall of the disk: one
 * segment is made ahead, and an append that needs another one waits until the disk has made it. If a leader waits so
 * long, the others replace it.
 *
 * <p>File systems that copy on write, or share blocks with a copy of the file, need room also for writes inside a
 * segment. If there is none, the entries stay in memory in the same way. From then on appends are refused, until a force
 * has written them.
 */
final class LogWriter {
    private static final int BUFFER = 1 << 20;
    private static final int FORCING_BUFFER = 256 << 10;
    /** With this many bytes only in memory, appends wait for the disk. */
    private static final long MOST_UNWRITTEN_BYTES =
            MemoryLimits.ofThisProcess().unwrittenLog();

    private final LogParts parts;
    private final RecordOutput appending;
    /** For what waited. The appending thread may write at the same time. */
    @GuardedBy("files")
    private final RecordOutput forcing;

    final ReentrantLock files = new ReentrantLock();

    private final UnforcedEntries unforced;
    /** Why the last force could not write all; null if it could. */
    private volatile @Nullable DiskFullException noRoom;

    private volatile long written;
    private volatile long durable;

    LogWriter(LogParts parts, long last) {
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

    /** Whether older entries wait for room on the disk, so that no new ones are taken. */
    boolean lacksRoom() {
        return noRoom != null;
    }

    private NoSpaceException refusal(long index, DiskFullException full) {
        return new NoSpaceException(
                "no room in " + parts.disk.path() + " (" + full.getMessage() + "): entry " + index
                        + " was not written. The log goes on when there is room on the device",
                full);
    }

    void append(List<Entry> entries) {
        DiskFullException full = noRoom;
        if (full != null) {
            throw refusal(entries.get(0).index(), full);
        }
        Segment active = parts.segments.active();
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += RecordFormat.sizeOf(entry);
        }
        if (active.isEmpty() && bytes > active.room()) {
            sync(); // this segment may be left out: what is before it has to be on disk
        }
        Map<Segment, List<Entry>> places = bytes <= active.room() ? Map.of(active, entries) : places(entries);
        try {
            for (Map.Entry<Segment, List<Entry>> place : places.entrySet()) {
                append(place.getKey(), place.getValue());
            }
        } catch (IOException e) {
            throw parts.gate.fail(
                    "appending entry " + entries.get(0).index() + " to " + parts.segments.active().name, e);
        }
        parts.preallocation.prepareAhead();
    }

    private void append(Segment segment, List<Entry> entries) throws IOException {
        if (segment != parts.segments.active()) {
            begin(segment);
        }
        UnforcedEntries.Run run = new UnforcedEntries.Run(segment, segment.end(), List.copyOf(entries));
        long since = unforced.add(run);
        if (since >= 0) {
            unforced.wrote(run, since, write(run));
        }
        for (Entry entry : entries) {
            parts.tail.add(entry); // first, because it may be only in this cache
            segment.added(entry.index(), RecordFormat.sizeOf(entry));
        }
        written = entries.get(entries.size() - 1).index();
    }

    /** Returns false if there was no room: then the file may have a part of them. */
    private boolean write(UnforcedEntries.Run run) throws IOException {
        try {
            appending.write(run.segment().file(), run.at(), run.entries(), durable);
            return true;
        } catch (DiskFullException full) {
            return false;
        }
    }

    /** Assigns entries to segments, and takes all new segments before anything is written. */
    private Map<Segment, List<Entry>> places(List<Entry> entries) {
        Map<Segment, List<Entry>> places = new LinkedHashMap<>();
        Deque<Segment> taken = new ArrayDeque<>();
        Segment segment = parts.segments.active();
        long room = segment.room();
        for (Entry entry : entries) {
            long size = RecordFormat.sizeOf(entry);
            if (size > room) {
                segment = takeSegment(entry, size, taken);
                taken.add(segment);
                room = segment.room();
            }
            room -= size;
            places.computeIfAbsent(segment, first -> new ArrayList<>()).add(entry);
        }
        return places;
    }

    private Segment takeSegment(Entry entry, long size, Deque<Segment> takenBefore) {
        try {
            return parts.preallocation.take(size);
        } catch (DiskFullException e) {
            giveBack(takenBefore);
            throw refusal(entry.index(), e);
        } catch (IOException e) {
            throw parts.gate.fail("making the segment for entry " + entry.index(), e);
        }
    }

    private void giveBack(Deque<Segment> taken) {
        try {
            while (!taken.isEmpty()) {
                parts.preallocation.giveBack(taken.removeLast());
            }
        } catch (IOException e) {
            throw parts.gate.fail("giving back unused segments", e);
        }
    }

    private void begin(Segment next) throws IOException {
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
        } else if (unforced.waitingBytes() >= MOST_UNWRITTEN_BYTES) {
            trySync();
        }
    }

    /** @throws NoSpaceException if entries still wait for room; they stay in memory */
    void sync() {
        if (!trySync()) {
            throw new NoSpaceException(
                    "no room in " + parts.disk.path() + " for entries " + (durable + 1) + " to " + written, noRoom);
        }
    }

    private boolean trySync() {
        parts.gate.check();
        if (durable >= written) {
            return true;
        }
        files.lock();
        try {
            forceAll();
            return true;
        } catch (DiskFullException full) {
            return false;
        } catch (IOException e) {
            throw parts.gate.fail("forcing entries " + (durable + 1) + " to " + written + " to disk", e);
        } finally {
            files.unlock();
        }
    }

    /** Forces each segment, then writes what waits for the next one. */
    @GuardedBy("files")
    private void forceAll() throws IOException {
        try {
            forceEach();
        } catch (DiskFullException full) {
            if (!giveUpReserve(full)) {
                noRoom = full;
                throw full;
            }
            forceAll();
        }
        noRoom = null;
    }

    private boolean giveUpReserve(DiskFullException full) throws IOException {
        try {
            return parts.reserve.giveUp(full);
        } catch (DiskFullException again) { // of the directory, which changed: the reserve is deleted, or will be
            return false;
        }
    }

    @GuardedBy("files")
    private void forceEach() throws IOException {
        Segment segment = unforced.inFile();
        // A segment with a successor is full, so it needs no later force.
        for (Segment next = parts.segments.after(segment); next != null; next = parts.segments.after(segment)) {
            force(segment);
            writeWaiting(next);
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
        writeWaiting(segment); // because there was no room before
        if (parts.options.fsync()) {
            try {
                segment.file().force();
            } catch (DiskFullException full) {
                unforced.forceFailed();
                throw full;
            }
        }
        // If another thread failed meanwhile, the data of this force may be lost too.
        parts.gate.check();
        parts.mark.write(parts.state.generation(), target);
        durable = target;
        unforced.forced(target);
    }

    @GuardedBy("files")
    private void writeWaiting(Segment next) throws IOException {
        for (UnforcedEntries.Run run = unforced.next(next); run != null; run = unforced.next(next)) {
            forcing.write(next.file(), run.at(), run.entries(), durable);
            unforced.written();
        }
    }

    /** Stores how far the log is committed, though nothing new is forced. */
    void storeCommitted() throws IOException {
        files.lock();
        try {
            if (parts.mark.knowsMore(durable)) {
                parts.mark.write(parts.state.generation(), durable);
            }
        } finally {
            files.unlock();
        }
    }

    /** The full segments up to this committed entry. Waits for a truncation, which can make one of them the last. */
    List<Segment> fullUntil(long committed) {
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
            forceAll(); // so that all that stays is on disk, and nothing waits
            long offset = offsetOf(index);
            parts.reserve.useFor(() -> parts.state.beginCut(index));
            cut(index, offset);
            parts.reserve.useFor(parts.state::endCut);
            written = index - 1;
            durable = Math.min(durable, index - 1);
            parts.mark.write(parts.state.generation(), durable);
            unforced.clear(parts.segments.active());
        } catch (IOException e) {
            throw parts.gate.fail("cutting the log at entry " + index, e);
        } finally {
            files.unlock();
        }
    }

    private long offsetOf(long index) throws IOException {
        Segment segment = parts.segments.holding(index);
        if (segment == null) {
            throw new IllegalArgumentException("entry " + index + " is not in the log");
        }
        return LogReader.find(segment, index, parts.checksum).recordStart();
    }

    /**
     * Deletes the newest segments first. Overwrites the end of the last remaining one with zeros, and forces it. Even that
     * may need room: the reserve has it.
     */
    private void cut(long index, long offset) throws IOException {
        Segment[] all = parts.segments.all();
        for (int i = all.length - 1; i >= 0; i--) {
            Segment segment = all[i];
            if (!segment.isEmpty() && segment.firstIndex() <= index) {
                long end = segment.end();
                segment.cut(index, offset);
                parts.reserve.useFor(() -> segment.zero(offset, end));
                break;
            }
            parts.segments.remove(segment);
            parts.reserve.useFor(segment::delete);
        }
        parts.reserve.useFor(parts.disk::sync);
    }

    void resetTo(long index) {
        written = index;
        durable = index;
        unforced.clear(parts.segments.active());
        noRoom = null; // what waited for it is gone
    }

    /** What finds no room now is lost: it was never acknowledged. */
    void close() throws IOException {
        boolean stored = trySync();
        if (!stored) { // what an fsync could not bring to the disk is written again
            stored = trySync();
        }
        if (stored) {
            storeCommitted();
            parts.mark.force();
        }
    }
}
