package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Reclaims disk space. A file is deleted when Raft does not need it and it has no live message. A message is live if it
 * is waiting in the newest snapshot, was removed fewer than two runs ago (unless space is low), or is being read. Files
 * with few live messages are compacted first, and small compacted files are merged.
 *
 * <p>{@link Segment#liveMessages()} counts a file's live messages, but their size is known only after reading them.
 * Each file is therefore read once, and again when so many were released that, by their {@link BodySizes}, the rest may be small enough.
 *
 * <p>All work holds {@link SnapshotStore#publishing}, which guards the fields that are not thread-safe.
 */
final class Reclaimer {
    /** A file is compacted if its live messages fill at most a quarter of it. */
    private static final int COMPACTION_RATIO = 4;

    /** The same while the disk is below the watermark and the reserve is gone. */
    private static final int COMPACTION_RATIO_WHEN_EXHAUSTED = 2;

    /** Limits how often a file is read while a few messages leave it in every run. */
    private static final int RUNS_BETWEEN_EXAMINATIONS = 4;

    /** The number of similarly sized compacted files that are merged, to keep the file count low. */
    private static final int MERGE_FACTOR = 8;

    /** A merge looks up each queue in each of its files. */
    private static final int MAX_MERGED_FILES = 16;

    /** Space is low when fewer segments than this fit on the disk: a fast producer can fill them between two runs. */
    private static final int LOW_SPACE_SEGMENTS = 16;

    private static final long MIN_MERGE_BYTES = 64 << 10;
    private static final long MAX_MERGE_BYTES = 4 << 20;

    /** Each queue in each file takes heap, so files of many queues are merged up to this size. */
    private static final long MAX_SCATTERED_MERGE_BYTES = 16 << 20;

    /** The bytes of messages that one step reads, because other work waits for the same thread. */
    private static final long STEP_BYTES = 16 << 20;

    /** The same for segments of which no message was released. Most of them are a backlog, and examined in vain. */
    private static final long SPECULATIVE_BYTES = 8 << 20;

    /** The last examination of a file that had too many live messages to compact. */
    private record Examination(long liveMessages, BodySizes sizes, long run) {}

    private final LogComponents parts;
    private final Set<OutgoingSnapshot> transfers = ConcurrentHashMap.newKeySet();

    private final Map<Segment, Examination> examined = new HashMap<>();

    private long run;
    /** The segments that the next run deletes. By then no reader uses entries before the start of the log. */
    private List<Segment> toDelete = List.of();

    /** The segments that were emptied after the last run. They wait for one more, so that a whole interval passes. */
    private final Set<Segment> emptied = new LinkedHashSet<>();

    /** The first entry without a summary at the last run. */
    private long summarizedBefore;

    /** The same at the run before. Later segments still count the messages that were consumed at once as live. */
    private long settledBefore;

    private volatile boolean behind;

    private final AtomicLong reclaimedBytes = new AtomicLong();

    /** A member may lack the entries from this index on. */
    private volatile long retainedFrom = Long.MAX_VALUE;

    Reclaimer(LogComponents parts) {
        this.parts = parts;
    }

    /** Retains the messages of a transfer until it is unregistered. */
    void register(OutgoingSnapshot transfer) {
        transfers.add(transfer);
    }

    void unregister(OutgoingSnapshot transfer) {
        transfers.remove(transfer);
    }

    /** Aborts all transfers, because another member's snapshot is replacing the log and their messages. */
    void abortTransfers() {
        transfers.forEach(OutgoingSnapshot::close);
    }

    void retainFrom(long index) {
        retainedFrom = index;
    }

    /** @param unread messages that callers took and have not read yet */
    void run(Set<MessageRange> unread) {
        locked(() -> releaseAndDelete(unread));
    }

    /** Whether the last step left files to compact or to index. */
    boolean isBehind() {
        return behind;
    }

    /** See {@link SegmentedLog#reclaimedBytes}. */
    long reclaimedBytes() {
        return reclaimedBytes.get();
    }

    /** Takes another step, but releases no messages and deletes no segments, because their grace periods count runs. */
    void catchUp() {
        locked(() -> step(0));
    }

    /** Writes {@link BodyOffsets} for one step, including those of the newest sealed segments. */
    void writeOffsets() {
        locked(() -> writeOffsets(Long.MAX_VALUE));
    }

    private void writeOffsets(long beforeEntry) throws IOException {
        if (!isLowOnSpace(freeSpace()) && parts.offsets.writeMissing(beforeEntry)) {
            behind = true;
        }
    }

    private void releaseAndDelete(Set<MessageRange> unread) throws IOException {
        run++;
        delete(toDelete);
        toDelete = List.of();
        parts.snapshots.deleteLeftovers();
        pruneIndexes();
        abortPinningTransfers();
        List<MessageRange> read = new ArrayList<>(unread);
        transfers.forEach(transfer -> read.addAll(transfer.pinnedMessages()));
        parts.messages.release(read, isLowOnSpace(freeSpace()) && allHaveSnapshot());
        settledBefore = summarizedBefore;
        summarizedBefore = parts.snapshots.newest().runsFrom();
        try {
            step(SPECULATIVE_BYTES);
        } finally { // also on a full disk, which needs the space most
            toDelete = List.copyOf(emptied);
            emptied.clear();
        }
        examined.keySet().removeIf(Segment::isClosed);
        closeIdle();
        parts.writer.storeCommitted();
        parts.damage.clearIfRepaired();
        parts.reserve.replenish();
    }

    private void step(long speculativeBytes) throws IOException {
        behind = false;
        List<Segment> candidates = candidates();
        candidates.removeAll(new HashSet<>(toDelete));
        candidates.removeIf(parts.snapshots::keeps);
        removeDead(candidates);
        behind = compact(candidates, speculativeBytes);
        removeDead(candidates);
        if (!behind) {
            writeOffsets(settledBefore);
        }
    }

    private void locked(DiskReserve.WriteAction action) {
        parts.snapshots.publishing.lock();
        try {
            parts.gate.check();
            action.write();
        } catch (DiskFullException diskFull) {
            // The files stay as they are, and the next call tries again.
        } catch (MissingBodiesException missing) {
            // The file is recorded as damaged now, so the next call leaves it to the repair.
        } catch (IOException e) {
            throw parts.gate.fail("reclaiming space", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    private void pruneIndexes() {
        long first = parts.segments.all()[0].firstIndex();
        if (first > 0) {
            parts.terms.removeBefore(first);
            parts.internal.removeBefore(first);
        }
    }

    /** On a nearly full disk, aborts transfers that pin taken messages or a replaced snapshot. They will restart. */
    private void abortPinningTransfers() throws IOException {
        if (!transfers.isEmpty() && freeSpace() <= 0) {
            for (OutgoingSnapshot transfer : transfers) {
                if (transfer.pinsLargeFile()
                        || transfer.pinnedMessages().stream().anyMatch(parts.messages::isPinned)) {
                    transfer.close();
                }
            }
        }
    }

    /** Whether every member has the newest snapshot's entries, so that none needs messages taken before it. */
    private boolean allHaveSnapshot() {
        return retainedFrom >= parts.snapshots.newest().snapshot().index();
    }

    /** Whether {@code freeSpace} bytes above the watermark count as low. */
    boolean isLowOnSpace(long freeSpace) {
        int segment = parts.options.segmentBytes();
        return freeSpace < LOW_SPACE_SEGMENTS * Math.max(segment, SegmentPreallocator.margin(segment));
    }

    private long freeSpace() throws IOException {
        return parts.disk.usableBytes()
                - parts.options.watermarkOf(parts.disk.totalBytes())
                - parts.snapshots.spaceForNext();
    }

    /**
     * Returns the full segments whose entries are not needed, neither for a restart of this node nor by another member.
     */
    private List<Segment> candidates() throws IOException {
        List<Segment> candidates = new ArrayList<>(segmentsBeforeSnapshot());
        long laggingBytes = 0;
        for (Segment segment : candidates) {
            laggingBytes += segment.lastIndex() < retainedFrom ? 0 : segment.capacity;
        }
        for (long freeSpace = retentionBudget(laggingBytes); !candidates.isEmpty(); ) { // the newest are retained
            Segment newest = candidates.get(candidates.size() - 1);
            freeSpace -= newest.capacity;
            if (newest.lastIndex() < retainedFrom || freeSpace < 0 || newest.damaged) {
                break;
            }
            candidates.remove(candidates.size() - 1);
        }
        return candidates;
    }

    private List<Segment> segmentsBeforeSnapshot() {
        return parts.writer.fullSegmentsUpTo(parts.snapshots.newest().firstNeededEntry() - 1);
    }

    /** See {@link SegmentedLog#discardBodies}. */
    void discardBodies() {
        parts.snapshots.publishing.lock();
        try {
            parts.gate.check();
            parts.damage.beforeLosingBodies(parts.snapshots.newest().snapshot().index());
            abortTransfers();
            List<Segment> segments = segmentsBeforeSnapshot();
            Set<Segment> lost = new HashSet<>(segments);
            parts.compacted.all().forEach(file -> lost.add(file.segment));
            parts.messages.unassign(parts.messages.assignedTo(lost::contains));
            toDelete = List.of();
            emptied.clear();
            for (CompactedFile file : parts.compacted.all()) {
                parts.compacted.remove(file);
            }
            delete(segments);
            parts.damage.refresh();
        } catch (DiskFullException e) {
            throw new NoSpaceException(
                    "not enough disk space to record the missing bodies in " + parts.disk.path() + " (" + e.getMessage()
                            + ")",
                    e);
        } catch (IOException e) {
            throw parts.gate.fail("discarding the bodies", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    /** Returns how many bytes of log may be retained for lagging members, given that they lack {@code laggingBytes}. */
    private long retentionBudget(long laggingBytes) throws IOException {
        long freeSpace = freeSpace();
        return freeSpace <= 0 ? 0 : Math.min(parts.options.retainedBytes(), (freeSpace + laggingBytes) / 2);
    }

    /** Deletes the compacted files without live messages, and marks such segments for deletion. */
    private void removeDead(List<Segment> candidates) throws IOException {
        List<Segment> dead = candidates.stream()
                .filter(segment -> segment.liveMessages() == 0)
                .toList();
        parts.segments.markForDeletion(dead);
        emptied.addAll(dead);
        for (CompactedFile file : parts.compacted.all()) {
            if (file.segment.liveMessages() == 0) {
                parts.compacted.remove(file);
                reclaimedBytes.addAndGet(file.segment.capacity);
            }
        }
    }

    /** Deletes each segment before its summary, so that a missing summary always means corruption. */
    private void delete(List<Segment> segments) throws IOException {
        if (segments.isEmpty()) {
            return;
        }
        segments.forEach(this::requireNoLiveMessages);
        for (Segment segment : segments) {
            parts.segments.remove(segment);
            segment.delete();
            reclaimedBytes.addAndGet(segment.capacity);
        }
        parts.disk.sync();
        for (Segment segment : segments) {
            parts.disk.delete(SegmentSummary.fileName(segment));
        }
    }

    /** Guards against a defect in the choice of files: a failed log loses nothing, and its next start counts again. */
    private void requireNoLiveMessages(Segment segment) {
        long live = segment.liveMessages();
        if (live > 0) {
            throw parts.gate.fail(
                    "deleting " + segment.name, new IllegalStateException("it still has " + live + " live messages"));
        }
    }

    /** Returns whether it stopped at the limit of a step. */
    private boolean compact(List<Segment> candidates, long speculativeBytes) throws IOException {
        // Without the reserve, nothing else may be able to make room for the next snapshot.
        boolean exhausted = !parts.reserve.isPresent() && freeSpace() <= 0;
        int ratio = exhausted ? COMPACTION_RATIO_WHEN_EXHAUSTED : COMPACTION_RATIO;
        long margin = SegmentPreallocator.margin(parts.options.segmentBytes());
        long keptFree = exhausted ? margin / 4 : margin;
        List<Segment> files = new ArrayList<>();
        parts.compacted.all().stream()
                .map(file -> file.segment)
                .filter(file -> !isFullyLive(file))
                .forEach(files::add);
        files.addAll(candidates);
        try (Compaction copy = new Compaction(parts, keptFree, bytes -> reclaimedBytes.addAndGet(-bytes))) {
            Set<Segment> copied = new HashSet<>();
            long room = parts.disk.usableBytes() - keptFree;
            for (Segment file : files) {
                long maxBytes = Math.min((file.compacted ? file.end() : file.capacity) / ratio, room);
                if (copy.work() < (isFullyLive(file) ? speculativeBytes : STEP_BYTES)
                        && isWorthExamining(file, maxBytes)
                        && examine(file, maxBytes, copy)) {
                    copied.add(file);
                    room = parts.disk.usableBytes() - keptFree;
                    if (room < parts.options.segmentBytes()) {
                        copy.publish(); // a full disk would discard the earlier copies with the next one
                    }
                }
            }
            if (copy.work() < STEP_BYTES) {
                List<CompactedFile> similar = mergeCandidates(copied);
                if (similar.stream().mapToLong(file -> file.segment.capacity).sum() <= room / 2) {
                    copy.merge(similar);
                }
            }
            copy.publish();
            return copy.work() >= STEP_BYTES;
        }
    }

    private static boolean isFullyLive(Segment file) {
        return file.liveMessages() == file.messages();
    }

    /** Whether the file has live messages, which may take no more than {@code maxBytes}. */
    private boolean isWorthExamining(Segment file, long maxBytes) {
        long live = file.liveMessages();
        Examination last = examined.get(file);
        return live > 0
                && !file.damaged
                && live * Integer.BYTES
                        <= maxBytes // subscribers share slots, so the locations alone could fill the heap
                && (last == null
                        || (last.sizes().bytesWithout(last.liveMessages() - live) <= maxBytes
                                && isDueAgain(file, last)));
    }

    /** A new segment is first examined before its consumed messages are released, so their release does not wait for the interval. */
    private boolean isDueAgain(Segment file, Examination last) {
        boolean firstRelease = last.liveMessages() == file.messages() && !isFullyLive(file);
        return firstRelease
                || file.liveMessages() <= last.liveMessages() / 2
                || run - last.run() >= RUNS_BETWEEN_EXAMINATIONS;
    }

    /** Copies the file's live messages if they take at most {@code maxBytes}, and returns whether it did. */
    private boolean examine(Segment file, long maxBytes, Compaction copy) throws IOException {
        // What is measured beyond the limit postpones the next examination. Most untouched files never get another.
        long maxMeasuredBytes = isFullyLive(file) ? maxBytes : 2 * maxBytes;
        CompactedFile compacted = parts.compacted.of(file);
        BodySizes sizes = compacted == null
                ? copy.copy(file, maxBytes, maxMeasuredBytes)
                : copy.copy(compacted, maxBytes, maxMeasuredBytes);
        if (sizes != null) {
            examined.put(file, new Examination(file.liveMessages(), sizes, run));
        }
        return sizes == null;
    }

    /** Returns compacted files of similar size if there are enough to merge, otherwise an empty list. */
    private List<CompactedFile> mergeCandidates(Set<Segment> excluded) {
        for (long size = MIN_MERGE_BYTES; size <= MAX_MERGE_BYTES; size *= MERGE_FACTOR) {
            long maxSize = size;
            List<CompactedFile> small = mergeCandidates(excluded, file -> file.end() <= maxSize);
            if (!small.isEmpty()) {
                return small;
            }
        }
        return mergeCandidates(
                excluded,
                file -> file.end() > MAX_MERGE_BYTES
                        && file.end() <= MAX_SCATTERED_MERGE_BYTES
                        && BodyOffsets.isScattered(file));
    }

    /** Returns the oldest similar files that fit into one, provided that there are enough similar ones. */
    private List<CompactedFile> mergeCandidates(Set<Segment> excluded, Predicate<Segment> similar) {
        List<CompactedFile> files = parts.compacted.all().stream()
                .filter(file -> !file.segment.damaged && similar.test(file.segment) && !excluded.contains(file.segment))
                .limit(MAX_MERGED_FILES)
                .toList();
        if (files.size() < MERGE_FACTOR) {
            return List.of();
        }
        int count = 0;
        for (long bytes = 0;
                count < files.size() && bytes + files.get(count).segment.end() <= CompactedFileWriter.FILE_BYTES; ) {
            bytes += files.get(count++).segment.end();
        }
        return files.subList(0, count);
    }

    /** Closes files that are not being read. A long backlog has thousands of them. */
    private void closeIdle() {
        parts.writer.files.lock();
        try {
            Segment[] all = parts.segments.all();
            for (int i = 0; i < all.length - 1 && all[i].lastIndex() <= parts.writer.durable(); i++) {
                all[i].closeIfIdle();
            }
        } finally {
            parts.writer.files.unlock();
        }
    }
}
