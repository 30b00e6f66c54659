package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads the segments at startup. Either every entry that was ever durable is recovered, or the directory is rejected.
 * Only a torn write at the end, which was never acknowledged, is discarded:
 *
 * <ul>
 * <li>an invalid record before a later non-empty segment is corruption, because a segment is fsynced before the next
 *     one is written;
 * <li>an invalid record is corruption if a later, intact record shows that it was durable;
 * <li>a log that ends before the {@link DurableMark} or before the snapshot's index is corrupt;
 * <li>any other invalid record is a torn write and is overwritten with zeros.
 * </ul>
 */
final class LogRecovery {

    private final LogParts parts;
    private final long snapshotIndex;
    private final long snapshotTerm;
    private final long firstSegment;
    private final long marked;
    private final RecoveredLog read;

    private final Set<String> names = new TreeSet<>();
    private long highestSequence;
    private @Nullable String cutOff;
    /** The segment being read, not yet added to the recovered log. */
    private @Nullable Segment reading;

    /**
     * @param snapshot the newest snapshot
     * @param read receives the segments and entries
     */
    LogRecovery(LogParts parts, SnapshotFile snapshot, RecoveredLog read) throws IOException {
        this.parts = parts;
        this.snapshotIndex = snapshot.snapshot().index();
        this.snapshotTerm = snapshot.snapshot().term();
        this.firstSegment = snapshot.firstSegment();
        this.marked = parts.mark.read(parts.state.generation());
        this.read = read;
    }

    void run() throws IOException {
        names.addAll(parts.disk.list());
        try {
            readAll(findSegments());
            checkWhole();
        } catch (DamagedLogException broken) {
            parts.found(broken);
            Segment last = reading;
            if (last != null && !last.isEmpty() && last.lastIndex() == read.last()) {
                read.keep(last); // salvages the records before the corruption
            }
        }
        if (read.segments.all().length > 0) {
            secureEnd(read.segments.active());
        }
    }

    private void readAll(List<Segment> found) throws IOException {
        boolean removed = false;
        for (int i = 0; i < found.size(); i++) {
            Segment segment = found.get(i);
            reading = segment;
            if (read.takeSummary(segment, names)) {
                read.keep(segment);
                reading = null;
                continue;
            }
            SegmentCursor end = read.scan(segment, parts.state.cutFrom());
            if (atPendingCut()) {
                finishCut(segment, end.recordStart(), found.subList(i + 1, found.size()));
                reading = null;
                break;
            }
            boolean usedBehind = anyUsed(found.subList(i + 1, found.size()));
            if (!isClean(segment, end.recordStart())) {
                checkNeverAcknowledged(segment, end, usedBehind);
                // If the fsync of the zeros fails, the next start finds them in the page cache, but must write them
                // again.
                parts.state.beginCut(read.last() + 1);
                segment.zero(end.recordStart(), segment.capacity);
                parts.state.endCut();
                cutOff = segment.name + " at offset " + end.recordStart() + ", behind entry " + read.last()
                        + "; it was never acknowledged, and a start cuts it off";
            }
            if (segment.isEmpty() && usedBehind) {
                segment.delete();
                removed = true;
            } else {
                read.keep(segment);
            }
            reading = null;
        }
        if (removed) {
            parts.disk.sync();
        }
    }

    /**
     * Rewrites and fsyncs the newest entries, because they count as durable from now on. They may exist only in the
     * page cache: after a failed fsync, the next one succeeds without writing them.
     */
    private void secureEnd(Segment last) throws IOException {
        long next = Math.max(last.firstIndex(), Math.max(marked, snapshotIndex) + 1);
        boolean suspect = next <= last.lastIndex();
        last.writeAgain(suspect ? LogReader.find(last, next, parts.checksum).recordStart() : last.end());
        parts.mark.write(parts.state.generation(), read.last());
    }

    private List<Segment> findSegments() throws IOException {
        List<Segment> found = new ArrayList<>();
        for (String name : names) {
            long sequence = SegmentHeader.sequenceOf(name);
            if (sequence < 0) {
                continue;
            }
            highestSequence = Math.max(highestSequence, sequence);
            if (sequence < firstSegment) {
                parts.disk.delete(name);
                continue;
            }
            try (DiskFile file = parts.disk.open(name)) {
                long capacity = SegmentHeader.check(
                                SegmentHeader.Kind.LOG, parts.disk, file, parts.incarnation, parts.checksum)
                        .capacity();
                found.add(new Segment(parts.disk, name, sequence, capacity));
            }
        }
        return found;
    }

    private boolean atPendingCut() {
        return parts.state.cutFrom() > 0 && read.last() + 1 >= parts.state.cutFrom();
    }

    private void finishCut(Segment segment, long offset, List<Segment> behind) throws IOException {
        cutOff = segment.name + " at offset " + offset + ", behind entry " + read.last()
                + "; the node was cutting the log there, and a start finishes that";
        segment.zero(offset, segment.capacity);
        for (Segment later : behind) {
            later.delete();
        }
        parts.disk.sync();
        read.keep(segment);
    }

    private boolean anyUsed(List<Segment> behind) throws IOException {
        for (Segment segment : behind) {
            if (!isClean(segment, SegmentHeader.BYTES)) {
                return true;
            }
        }
        return false;
    }

    private boolean isClean(Segment segment, long from) throws IOException {
        return new TailScan(segment.file(), parts.checksum).allZero(from, segment.capacity);
    }

    /** Throws unless the invalid tail was never acknowledged. */
    private void checkNeverAcknowledged(Segment segment, SegmentCursor end, boolean usedBehind) throws IOException {
        long broken = read.last() + 1;
        String what = "entry " + broken + " is broken ("
                + (end.why().isEmpty() ? "zeros where it should begin" : end.why()) + ")";
        if (usedBehind) {
            throw damaged(segment, end.recordStart(), what + ", and later segments are in use");
        }
        if (broken <= snapshotIndex) {
            throw damaged(
                    segment, end.recordStart(), what + ", and the snapshot covers entries up to " + snapshotIndex);
        }
        if (broken <= marked) {
            throw damaged(segment, end.recordStart(), what + ", and entries up to " + marked + " were on disk");
        }
        long witness = new TailScan(segment.file(), parts.checksum)
                .recordThatKnewDurable(broken, end.recordStart(), segment.capacity);
        if (witness >= 0) {
            throw damaged(
                    segment,
                    end.recordStart(),
                    what + ", and a whole record at " + witness + " was written after it was on disk");
        }
    }

    private void checkWhole() throws IOException {
        if (parts.state.cutFrom() > 0) {
            parts.state.endCut();
        }
        long end = read.last();
        if (end < snapshotIndex || end < marked) {
            throw new DamagedLogException(
                    parts.disk,
                    read.segments.all().length == 0 ? "log" : read.segments.active().name,
                    read.segments.all().length == 0
                            ? -1
                            : read.segments.active().end(),
                    "the log ends with entry " + end + ", but entries up to " + Math.max(snapshotIndex, marked)
                            + " were on disk");
        }
        long highestTerm = Math.max(read.lastTerm(), snapshotTerm);
        if (highestTerm > parts.state.term()) {
            throw new DamagedLogException(
                    parts.disk,
                    TermAndVote.NAME,
                    -1,
                    "it promises term " + parts.state.term() + ", but the log holds an entry of term " + highestTerm);
        }
    }

    private DamagedLogException damaged(Segment segment, long offset, String what) {
        return new DamagedLogException(parts.disk, segment.name, offset, what);
    }

    /** Returns a description of where and why the log's tail was discarded, or null if the log was intact. */
    @Nullable
    String cutOff() {
        return cutOff;
    }

    long highestSequence() {
        return highestSequence;
    }
}
