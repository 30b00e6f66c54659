package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Publishes snapshots. It fsyncs, in order, the data that a snapshot depends on (the log up to its index and the
 * summaries of full segments), the snapshot file, and the directory. Only then may older data be deleted.
 */
final class SnapshotStore {
    private final LogComponents parts;

    /** The lock to publish, install, copy or delete files. */
    final ReentrantLock publishing = new ReentrantLock();

    private volatile SnapshotFile newest;

    /** The number of readers of each snapshot file, by index. A replaced file is deleted after its last reader. */
    @GuardedBy("this")
    private final Map<Long, Integer> readers = new HashMap<>();

    /**
     * The snapshots whose runs the {@link MessageIndex} may read, oldest first. It counts as a reader of their files.
     * There are several until the switch to the newest is complete, which may run out of memory.
     */
    private final Queue<Long> indexed = new ConcurrentLinkedQueue<>();

    /** The snapshots whose files may exist, including those whose publication or deletion has failed. */
    private final NavigableSet<Long> stored = new ConcurrentSkipListSet<>();

    private final Set<Long> kept = new ConcurrentSkipListSet<>();

    /** The last entry of the segments that this process has summarized. */
    @GuardedBy("publishing")
    private long summarizedUpTo;

    /**
     * The durable summaries to which the {@link MessageIndex} has not completely switched, because memory ran out. It
     * may already read one, so they must not be written again.
     */
    @GuardedBy("publishing")
    private final Map<Segment, RunTable.Region> pendingSummaries = new LinkedHashMap<>();

    SnapshotStore(LogComponents parts, SnapshotFile newest) {
        this.parts = parts;
        this.newest = newest;
        indexed.add(newest.snapshot().index());
        readers.put(newest.snapshot().index(), 1);
        stored.add(newest.snapshot().index());
    }

    /** Returns the newest published snapshot, or {@link SnapshotFile#NONE}. */
    static SnapshotFile find(DiskDirectory disk, Checksum checksum, FailureGate gate) throws IOException {
        String newest = null;
        long highest = -1;
        for (String name : disk.list()) {
            long index = SnapshotFile.indexOf(name);
            if (index > highest) {
                newest = name;
                highest = index;
            }
        }
        return newest == null ? SnapshotFile.NONE : SnapshotFile.read(disk, newest, checksum, gate);
    }

    /** Returns the newest snapshot. Its state is readable until it is replaced, or while it is retained. */
    SnapshotFile newest() {
        return newest;
    }

    /**
     * Returns the disk space to keep free in addition to the watermark. Only the next snapshot lets segments be deleted,
     * and it is written beside the newest. The {@link DiskReserve} covers a small one.
     */
    long spaceForNext() {
        long state = newest.snapshot().state().size();
        long runs = newest.runs().size();
        int segment = parts.options.segmentBytes();
        return (state > segment ? state : 0) + (runs > segment / 2 ? runs : 0);
    }

    /** Returns the approximate size of the newest snapshot's file. */
    long newestBytes() {
        SnapshotFile file = newest;
        return (long) file.snapshot().state().size() + file.runs().size();
    }

    /** Keeps the file of a snapshot until {@link #release}. Returns false if it is already gone. */
    synchronized boolean retain(long index) {
        if (!isNeeded(index)) {
            return false;
        }
        readers.merge(index, 1, Integer::sum);
        return true;
    }

    void release(long index) {
        synchronized (this) {
            readers.computeIfPresent(index, (unused, count) -> count == 1 ? null : count - 1);
        }
        deleteUnlessNeeded(index);
    }

    /**
     * Deletes the files that a lack of memory or space has left behind. One that is ahead of the newest snapshot stays,
     * because a restart may use it.
     */
    void deleteLeftovers() {
        stored.headSet(newest.snapshot().index()).forEach(this::deleteUnlessNeeded);
    }

    private void deleteUnlessNeeded(long index) {
        synchronized (this) {
            if (isNeeded(index)) {
                return;
            }
        }
        try {
            parts.disk.delete(SnapshotFile.fileName(index));
            stored.remove(index);
        } catch (LogFailedException refused) {
            // The log has failed or is closed. The next start deletes it.
        } catch (DiskFullException full) {
            // Windows needs space to mark a file that another program has open. The next reclamation tries again.
        } catch (IOException e) {
            throw parts.gate.fail("deleting the snapshot of entry " + index, e);
        }
    }

    @GuardedBy("this")
    private boolean isNeeded(long index) {
        return index == newest.snapshot().index() || readers.containsKey(index);
    }

    void publish(SnapshotDraft draft) {
        publishing.lock();
        try {
            parts.gate.check();
            long index = draft.snapshot().index();
            boolean rewrites = index == newest.snapshot().index() && parts.damage.isSnapshotDamaged();
            if ((index <= newest.snapshot().index() && !rewrites) || index < summarizedUpTo) {
                return;
            }
            if (index > parts.writer.written()) {
                throw new IllegalArgumentException(
                        "a snapshot of entry " + index + ", but the log ends with " + parts.writer.written());
            }
            parts.writer.sync();
            dropUnreadableRuns(draft, rewrites);
            long runsFrom = summarize(index);
            Segment last = runsFrom > index ? null : Objects.requireNonNull(parts.segments.containing(index));
            SnapshotFile fields = new SnapshotFile(
                    draft.snapshot(),
                    newest.logStart(),
                    newest.firstSegment(),
                    runsFrom,
                    draft.live(),
                    last == null ? SnapshotFile.NO_RUNS : parts.messages.encodeRuns(last, index));
            parts.reserve.useFor(() -> {
                try (SnapshotFileWriter file = new SnapshotFileWriter(parts.disk, index)) {
                    file.write(draft.snapshot().state());
                    put(fields, file);
                }
            });
            if (last != null) {
                parts.messages.onRunsStored(last, RunTable.open(parts.records, parts.gate, newest.runsInFile()), index);
            }
            if (rewrites) {
                parts.damage.onSnapshotIntact(index);
            }
            onNewestIndexed();
            parts.messages.onSnapshotPublished(draft);
            parts.damage.refresh();
        } catch (DiskFullException e) {
            throw new NoSpaceException(
                    "not enough disk space for a snapshot in " + parts.disk.path() + " (" + e.getMessage()
                            + "): the previous snapshot remains",
                    e);
        } catch (IOException e) {
            throw parts.gate.fail(
                    "publishing the snapshot of entry " + draft.snapshot().index(), e);
        } finally {
            publishing.unlock();
        }
    }

    /**
     * Forgets the unreadable locations of a damaged snapshot, so that a new one can be written. Those of waiting messages must have failed
     * their checksum, and their files are kept. Otherwise it throws, until the reads succeed or a repair has stored those messages.
     */
    private void dropUnreadableRuns(SnapshotDraft draft, boolean overwrites) throws IOException {
        Segment last = parts.damage.segmentOfDamagedSnapshot();
        if (last == null) {
            return;
        }
        RunTable.Remains remains = last.runs().remains();
        List<MessageRange> lost = MessageRange.without(parts.messages.assignedTo(last::equals), remains.messages());
        List<MessageRange> waiting =
                draft.live().stream().map(SnapshotFile.LiveQueue::waiting).toList();
        if (!MessageRange.without(lost, waiting).equals(lost)) {
            long index = newest.snapshot().index();
            if (remains.ioError() != null || overwrites) {
                throw new MissingBodiesException(
                        parts.disk.path(), SnapshotFile.fileName(index), "its index cannot be read", remains.ioError());
            }
            parts.damage.beforeLosingBodies(0);
            keep(index);
        }
        last.runs().omit(remains.unreadableBlocks());
        parts.messages.unassign(lost);
    }

    /** Keeps a snapshot that may have the only locations of missing bodies, until {@link #releaseKept}. */
    synchronized void keep(long index) {
        if (kept.add(index)) {
            readers.merge(index, 1, Integer::sum);
            stored.add(index);
        }
    }

    /** Whether a kept snapshot ends in this segment, which then has the missing bodies. */
    boolean keeps(Segment segment) {
        return kept.stream().anyMatch(index -> segment.firstIndex() <= index && index <= segment.lastIndex());
    }

    void releaseKept() {
        for (Long index : List.copyOf(kept)) {
            kept.remove(index); // first, because the deletion may fail, and a second release would be a reader's
            release(index);
        }
    }

    /** Lets the file of the previous snapshot go, because the {@link MessageIndex} no longer reads it. */
    void onNewestIndexed() {
        while (indexed.size() > 1) {
            release(indexed.remove());
        }
    }

    /** Writes the summaries of full segments up to the index. Returns the first entry that is in no summary. */
    @GuardedBy("publishing")
    private long summarize(long index) throws IOException {
        long runsFrom = newest.logStart() + 1;
        Map<Segment, RunTable.Region> written = new LinkedHashMap<>();
        for (Segment segment : parts.writer.fullSegmentsUpTo(index)) {
            if (!segment.isSummarized() && !pendingSummaries.containsKey(segment)) {
                parts.reserve.useFor(() -> written.put(segment, writeSummary(segment)));
            }
            runsFrom = segment.lastIndex() + 1;
        }
        if (!written.isEmpty()) {
            parts.disk.sync();
        }
        // The summaries count only now, because the directory fsync may fail on a full disk.
        pendingSummaries.putAll(written);
        pendingSummaries
                .keySet()
                .removeIf(segment -> segment.isSummarized() || segment.isClosed() || segment.lastIndex() > index);
        for (Map.Entry<Segment, RunTable.Region> summary : pendingSummaries.entrySet()) {
            Segment segment = summary.getKey();
            summarizedUpTo = segment.lastIndex();
            parts.messages.onRunsStored(
                    segment, RunTable.open(parts.records, parts.gate, summary.getValue()), summarizedUpTo);
            segment.markSummarized();
        }
        pendingSummaries.clear();
        return Math.max(runsFrom, newest.runsFrom());
    }

    /**
     * Publishes a snapshot in place of the newest. If the disk is full, the previous one stays valid. After the rename
     * any disk error is fatal, because it is unknown which of the two a restart would find. The previous file stays
     * until {@link #onNewestIndexed}.
     *
     * @param file has received the whole state
     */
    void put(SnapshotFile fields, SnapshotFileWriter file) throws IOException {
        stored.add(fields.snapshot().index());
        SnapshotFile published = file.publish(fields, parts.checksum, parts.gate);
        try {
            parts.disk.sync();
            newest = published;
            retain(published.snapshot().index());
            indexed.add(published.snapshot().index());
        } catch (DiskFullException e) {
            throw new IOException("the snapshot was renamed, but " + e.getMessage(), e);
        }
    }

    private RunTable.Region writeSummary(Segment segment) throws IOException {
        String name = SegmentSummary.fileName(segment);
        String temporary = name + DataDirectory.TEMPORARY;
        byte[] head = SegmentSummary.head(segment, parts.terms, parts.internal);
        RunTable.Region runs;
        parts.disk.delete(temporary);
        try (DiskFile file = parts.disk.create(temporary)) {
            runs = SegmentSummary.write(
                    parts.records, file, name, 0, head, parts.messages.encodeRuns(segment, segment.lastIndex()));
            file.force();
        } catch (DiskFullException full) {
            parts.disk.delete(temporary);
            throw full;
        }
        parts.disk.rename(temporary, name);
        return runs;
    }
}
