package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reclaims disk space. A file is deleted when Raft does not need it and it has no live message. A message is live if it
 * is waiting in the newest snapshot, was removed fewer than two runs ago (unless space is low), or is being read. Files
 * with few live messages are compacted first, and small compacted files are merged.
 *
 * <p>{@link Segment#liveMessages()} counts a file's live messages, but their size is known only after reading them.
 * Each file is therefore read once, and again when its live count has halved or its age has doubled.
 */
final class Reclaimer {
    /** A file is compacted if its live messages fill at most a quarter of it. */
    private static final int DEAD_SHARE = 4;
    /** The number of similarly sized compacted files that are merged, to keep the file count low. */
    private static final int JOINED = 8;

    /** Space is low when fewer segments than this fit on the disk: a fast producer can fill them between two runs. */
    private static final int SCARCE = 16;

    private static final long SMALLEST = 64 << 10;
    private static final long LARGEST_JOINED = 4 << 20;

    /** The last examination of a file that had too many live messages to compact. */
    private record Examined(long living, long firstRun, long againAt) {}

    private final LogParts parts;
    private final Set<OutgoingSnapshot> transfers = ConcurrentHashMap.newKeySet();
    private final Map<Segment, Examined> examined = new HashMap<>();
    private long run;
    /** The segments that the next run deletes. By then no reader uses entries before the start of the log. */
    private List<Segment> toDelete = List.of();

    /** A member may lack the entries from this index on. */
    private volatile long keptFrom = Long.MAX_VALUE;

    Reclaimer(LogParts parts) {
        this.parts = parts;
    }

    /** Retains the messages of a transfer until it is unregistered. */
    void begins(OutgoingSnapshot transfer) {
        transfers.add(transfer);
    }

    void ends(OutgoingSnapshot transfer) {
        transfers.remove(transfer);
    }

    /** Aborts all transfers, because another member's snapshot is replacing the log and their messages. */
    void endTransfers() {
        transfers.forEach(OutgoingSnapshot::close);
    }

    void keepFrom(long index) {
        keptFrom = index;
    }

    /** @param unread messages that callers took and have not read yet */
    void run(Set<MessageRange> unread) {
        parts.snapshots.publishing.lock();
        try {
            parts.gate.check();
            run++;
            delete(toDelete);
            toDelete = List.of();
            forgetDeletedEntries();
            endTransfersThatKeepMessages();
            List<MessageRange> read = new ArrayList<>(unread);
            transfers.forEach(transfer -> read.addAll(transfer.reads()));
            parts.messages.forget(read, isScarce(room()) && allHaveSnapshot());
            List<Segment> candidates = candidates();
            List<Segment> dead = findDead(candidates);
            dead.addAll(copyNeeded(candidates));
            parts.segments.markForDeletion(dead);
            toDelete = dead;
            examined.keySet().removeIf(Segment::isOver);
            closeIdle();
            parts.writer.storeCommitted();
            parts.reserve.keep();
        } catch (DiskFullException noRoom) {
            // The files stay as they are, and the next call tries again.
        } catch (IOException e) {
            throw parts.gate.fail("reclaiming space", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    private void forgetDeletedEntries() {
        long first = parts.segments.all()[0].firstIndex();
        if (first > 0) {
            parts.terms.forgetBefore(first);
            parts.internal.forgetBefore(first);
        }
    }

    /** On a nearly full disk, aborts transfers that pin messages which have since been taken. They will restart. */
    private void endTransfersThatKeepMessages() throws IOException {
        if (!transfers.isEmpty() && room() <= 0) {
            for (OutgoingSnapshot transfer : transfers) {
                if (transfer.reads().stream().anyMatch(parts.messages::isKept)) {
                    transfer.close();
                }
            }
        }
    }

    /** Whether every member has the newest snapshot's entries, so that none needs messages taken before it. */
    private boolean allHaveSnapshot() {
        return keptFrom >= parts.snapshots.newest().snapshot().index();
    }

    /** Whether {@code freeSpace} bytes above the watermark count as low. */
    boolean isScarce(long room) {
        int segment = parts.options.segmentBytes();
        return room < SCARCE * Math.max(segment, Preallocation.margin(segment));
    }

    private long room() throws IOException {
        return parts.disk.usableBytes() - parts.options.watermarkOf(parts.disk.totalBytes());
    }

    /**
     * Returns the full segments whose entries are not needed, neither for a restart of this node nor by another member.
     */
    private List<Segment> candidates() throws IOException {
        SnapshotFile snapshot = parts.snapshots.newest();
        // The last entry of the snapshot stays, because the log may be truncated right after it, and must have a last
        // entry.
        long last = Math.min(snapshot.snapshot().index(), snapshot.runsFrom()) - 1;
        List<Segment> candidates = new ArrayList<>(parts.writer.fullUntil(last));
        long lacked = 0;
        for (Segment segment : candidates) {
            lacked += segment.lastIndex() < keptFrom ? 0 : segment.capacity;
        }
        for (long room = roomForOthers(lacked); !candidates.isEmpty(); ) { // the newest are retained
            Segment newest = candidates.get(candidates.size() - 1);
            room -= newest.capacity;
            if (newest.lastIndex() < keptFrom || room < 0) {
                break;
            }
            candidates.remove(candidates.size() - 1);
        }
        return candidates;
    }

    /** Returns how many bytes of log may be retained for lagging members, given that they lack {@code laggingBytes}. */
    private long roomForOthers(long lacked) throws IOException {
        long room = room();
        return room <= 0 ? 0 : Math.min(parts.options.retainedBytes(), (room + lacked) / 2);
    }

    private List<Segment> findDead(List<Segment> candidates) throws IOException {
        List<Segment> dead = new ArrayList<>();
        for (Segment segment : candidates) {
            if (segment.living() == 0) {
                dead.add(segment);
            }
        }
        for (CompactedFile file : parts.compacted.all()) {
            if (file.segment.living() == 0) {
                parts.compacted.remove(file);
            }
        }
        return dead;
    }

    /** Deletes each segment before its summary, so that a missing summary always means corruption. */
    private void delete(List<Segment> segments) throws IOException {
        if (segments.isEmpty()) {
            return;
        }
        for (Segment segment : segments) {
            parts.segments.remove(segment);
            segment.delete();
        }
        parts.disk.sync();
        for (Segment segment : segments) {
            parts.disk.delete(SegmentSummary.fileName(segment));
        }
    }

    private List<Segment> copyNeeded(List<Segment> candidates) throws IOException {
        List<Segment> emptied = new ArrayList<>();
        List<CompactedFile> emptiedFiles = new ArrayList<>();
        try (Compaction copy = new Compaction(parts)) {
            for (CompactedFile file : parts.compacted.all()) {
                boolean whole = file.segment.living() == file.segment.messages();
                if (!whole && !copy.isFull() && isWorthExamining(file.segment)) {
                    if (copy.copy(List.of(file), file.segment.end() / DEAD_SHARE)) {
                        emptiedFiles.add(file);
                    } else {
                        noteExamined(file.segment);
                    }
                }
            }
            for (Segment segment : candidates) {
                if (segment.living() > 0 && !copy.isFull() && isWorthExamining(segment)) {
                    if (copy.copy(segment, segment.capacity / DEAD_SHARE)) {
                        emptied.add(segment);
                    } else {
                        noteExamined(segment);
                    }
                }
            }
            List<CompactedFile> joined = copy.isFull() ? List.of() : ofOneSize(emptiedFiles);
            copy.copy(joined, Long.MAX_VALUE);
            emptiedFiles.addAll(joined);
            copy.publish();
        }
        for (CompactedFile file : emptiedFiles) {
            parts.compacted.remove(file);
        }
        return emptied;
    }

    private boolean isWorthExamining(Segment segment) {
        long living = segment.living();
        Examined last = examined.get(segment);
        return last == null || living <= last.living() / 2 || (living < last.living() && run >= last.againAt());
    }

    private void noteExamined(Segment segment) {
        Examined last = examined.get(segment);
        long first = last == null ? run : last.firstRun();
        examined.put(segment, new Examined(segment.living(), first, 2 * run - first + 1));
    }

    /** Returns compacted files of similar size if there are enough to merge, otherwise an empty list. */
    private List<CompactedFile> ofOneSize(List<CompactedFile> without) {
        for (long size = SMALLEST; size <= LARGEST_JOINED; size *= JOINED) {
            long most = size;
            List<CompactedFile> small = parts.compacted.all().stream()
                    .filter(file -> file.segment.end() <= most && !without.contains(file))
                    .toList();
            if (small.size() >= JOINED) {
                return small;
            }
        }
        return List.of();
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
