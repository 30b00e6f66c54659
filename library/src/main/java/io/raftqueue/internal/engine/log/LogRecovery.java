package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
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
 * <li>a log that ends before the {@link DurableWatermark} or before the snapshot's index is corrupt;
 * <li>any other invalid record is a torn write and is overwritten with zeros.
 * </ul>
 *
 * <p>A member of a cluster can do without a damaged segment that its snapshot covers: see {@link LogDamage}.
 */
final class LogRecovery {

    private final LogComponents parts;
    private final long snapshotIndex;
    private final long snapshotTerm;
    private final long firstSegment;
    private final long firstNeededEntry;
    private final long runsFrom;
    private final long durableWatermark;
    private final RecoveredLog recovered;

    private final Set<String> names = new TreeSet<>();

    /** The segments before the snapshot that have no usable summary. Even a single node can do without them if no body is missing. */
    final Map<String, CorruptLogException> unindexed = new TreeMap<>();

    /** The segments before the snapshot whose header is damaged. Later entries may show a peer that can repair them. */
    private final Map<String, LogException> undecided = new TreeMap<>();

    /** The empty segments before one with entries. */
    private final List<Segment> skipped = new ArrayList<>();

    private long highestSequence;
    private @Nullable String discardedTail;

    /**
     * @param snapshot the newest snapshot
     * @param read receives the segments and entries
     */
    LogRecovery(LogComponents parts, SnapshotFile snapshot, RecoveredLog read) throws IOException {
        this.parts = parts;
        this.snapshotIndex = snapshot.snapshot().index();
        this.snapshotTerm = snapshot.snapshot().term();
        this.firstSegment = snapshot.firstSegment();
        this.firstNeededEntry = snapshot.firstNeededEntry();
        this.runsFrom = snapshot.runsFrom();
        this.durableWatermark = parts.watermark.read(parts.state.generation());
        this.recovered = read;
    }

    void run() throws IOException {
        names.addAll(parts.disk.list());
        readAll(findSegments());
        decideOnDamage();
        for (Segment empty : skipped) {
            empty.delete();
        }
        if (!skipped.isEmpty()) {
            parts.disk.sync();
        }
        try {
            checkComplete();
        } catch (CorruptLogException invalid) {
            parts.reportCorruption(invalid);
        }
        if (recovered.segments.all().length > 0) {
            makeTailDurable(recovered.segments.active());
        }
    }

    private void readAll(List<Segment> found) throws IOException {
        boolean more = true;
        for (int i = 0; i < found.size() && more; i++) {
            Segment segment = found.get(i);
            try {
                more = read(segment, found.subList(i + 1, found.size()));
            } catch (CorruptLogException invalid) {
                // A salvage continues. After the snapshot, later segments are rejected in turn, because they leave a
                // gap.
                parts.reportCorruption(invalid);
                if (!segment.isEmpty() && segment.lastIndex() == recovered.last()) {
                    recovered.add(segment); // the records before the corruption
                }
            }
        }
    }

    /** Reads a segment, and returns false if it has deleted the later ones. */
    private boolean read(Segment segment, List<Segment> later) throws IOException {
        if (recovered.loadSummary(segment, names)) {
            recovered.add(segment);
            return true;
        }
        if (recovered.last() + 1 < runsFrom
                && parts.purpose.runs()
                && precedesSnapshot(segment.sequence)
                && !isZeroed(segment, SegmentHeader.BYTES)) {
            unindexed.put(
                    segment.name,
                    new CorruptLogException(
                            parts.disk, SegmentSummary.fileName(segment), -1, "it is missing or cannot be read"));
            segment.close();
            return true;
        }
        SegmentCursor end = recovered.scan(segment, parts.state.truncatingFrom());
        if (atPendingTruncation()) {
            decideOnDamage();
            finishTruncation(segment, end.recordStart(), later);
            return false;
        }
        boolean laterSegmentsUsed = anyUsed(later);
        if (!isZeroed(segment, end.recordStart())) {
            checkNeverAcknowledged(segment, end, laterSegmentsUsed);
            decideOnDamage();
            // If the fsync of the zeros fails, the next start finds them in the page cache, but must write them again.
            parts.state.beginTruncation(recovered.last() + 1);
            segment.zero(end.recordStart(), segment.capacity);
            parts.state.endTruncation();
            discardedTail = segment.name + " at offset " + end.recordStart() + ", behind entry " + recovered.last()
                    + "; it was never acknowledged, and a start cuts it off";
        }
        if (segment.isEmpty() && laterSegmentsUsed) {
            segment.close();
            skipped.add(segment);
        } else {
            recovered.add(segment);
        }
        return true;
    }

    /**
     * Rewrites and fsyncs the newest entries, because they count as durable from now on. They may exist only in the
     * page cache: after a failed fsync, the next one succeeds without writing them.
     */
    private void makeTailDurable(Segment last) throws IOException {
        long next = Math.max(last.firstIndex(), Math.max(durableWatermark, snapshotIndex) + 1);
        boolean suspect = next <= last.lastIndex();
        last.rewrite(suspect ? parts.records.header(last, next).recordStart() : last.end());
        parts.watermark.write(parts.state.generation(), recovered.last());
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
                try {
                    SegmentHeader.check(SegmentHeader.Kind.LOG, parts.disk, file, parts.incarnation, parts.checksum);
                } catch (CorruptLogException | WrongDirectoryException invalid) {
                    boolean mayFindPeers =
                            parts.purpose == LogComponents.Purpose.MEMBER && invalid instanceof CorruptLogException;
                    if ((mayFindPeers || parts.damage.mayQuarantine(name, invalid)) && precedesSnapshot(sequence)) {
                        undecided.put(name, invalid);
                        continue;
                    }
                    parts.reportCorruption(invalid); // a salvage relies on the checksums of the records
                }
                if (file.size() >= SegmentHeader.BYTES) {
                    found.add(new Segment(parts.disk, name, sequence, file.size()));
                }
            }
        }
        return found;
    }

    /** Called after the last entry is read and before the log is changed, because it may reject the directory. */
    private void decideOnDamage() {
        parts.damage.notePeers(recovered.configuration());
        undecided.forEach(this::quarantineOrReject);
        undecided.clear();
    }

    private void quarantineOrReject(String name, LogException invalid) {
        if (parts.damage.mayQuarantine(name, invalid)) {
            parts.damage.quarantine(name, invalid);
        } else {
            parts.reportCorruption(invalid);
        }
    }

    /**
     * Whether the snapshot covers all entries of this segment. The proof is an intact record of a later segment, because a damaged one
     * cannot tell where it ends.
     */
    private boolean precedesSnapshot(long sequence) throws IOException {
        for (String name : names) {
            if (SegmentHeader.sequenceOf(name) > sequence) {
                try (DiskFile file = parts.disk.open(name)) {
                    var cursor = new SegmentCursor(
                            file, SegmentHeader.BYTES, file.size(), parts.checksum, RecordFinder.POINT_BUFFER);
                    if (cursor.nextConfirmed() == SegmentCursor.ReadResult.RECORD) {
                        return cursor.header().index() <= firstNeededEntry;
                    }
                }
            }
        }
        return false;
    }

    private boolean atPendingTruncation() {
        return parts.state.truncatingFrom() > 0 && recovered.last() + 1 >= parts.state.truncatingFrom();
    }

    private void finishTruncation(Segment segment, long offset, List<Segment> laterSegments) throws IOException {
        discardedTail = segment.name + " at offset " + offset + ", behind entry " + recovered.last()
                + "; the node was cutting the log there, and a start finishes that";
        segment.zero(offset, segment.capacity);
        for (Segment later : laterSegments) {
            later.delete();
        }
        parts.disk.sync();
        recovered.add(segment);
    }

    private boolean anyUsed(List<Segment> laterSegments) throws IOException {
        for (Segment segment : laterSegments) {
            if (!isZeroed(segment, SegmentHeader.BYTES)) {
                return true;
            }
        }
        return false;
    }

    private boolean isZeroed(Segment segment, long from) throws IOException {
        return new TailScan(segment.file(), parts.checksum).allZero(from, segment.capacity);
    }

    /** Throws unless the invalid tail was never acknowledged. */
    private void checkNeverAcknowledged(Segment segment, SegmentCursor end, boolean laterSegmentsUsed)
            throws IOException {
        long invalid = recovered.last() + 1;
        String reason = "entry " + invalid + " is broken ("
                + (end.failureReason().isEmpty() ? "zeros where it should begin" : end.failureReason()) + ")";
        if (laterSegmentsUsed) {
            throw corruption(segment, end.recordStart(), reason + ", and later segments are in use");
        }
        if (invalid <= snapshotIndex) {
            throw corruption(
                    segment, end.recordStart(), reason + ", and the snapshot covers entries up to " + snapshotIndex);
        }
        if (invalid <= durableWatermark) {
            throw corruption(
                    segment, end.recordStart(), reason + ", and entries up to " + durableWatermark + " were on disk");
        }
        long witness = new TailScan(segment.file(), parts.checksum)
                .findProofOfDurability(invalid, end.recordStart(), segment.capacity);
        if (witness >= 0) {
            throw corruption(
                    segment,
                    end.recordStart(),
                    reason + ", and a whole record at " + witness + " was written after it was on disk");
        }
    }

    private void checkComplete() throws IOException {
        if (parts.state.truncatingFrom() > 0) {
            parts.state.endTruncation();
        }
        long end = recovered.last();
        if (end < snapshotIndex || end < durableWatermark) {
            throw new CorruptLogException(
                    parts.disk,
                    recovered.segments.all().length == 0 ? "log" : recovered.segments.active().name,
                    recovered.segments.all().length == 0
                            ? -1
                            : recovered.segments.active().end(),
                    "the log ends with entry " + end + ", but entries up to "
                            + Math.max(snapshotIndex, durableWatermark) + " were on disk");
        }
        long highestTerm = Math.max(recovered.lastTerm(), snapshotTerm);
        if (highestTerm > parts.state.term()) {
            throw new CorruptLogException(
                    parts.disk,
                    TermAndVote.NAME,
                    -1,
                    "it promises term " + parts.state.term() + ", but the log holds an entry of term " + highestTerm);
        }
    }

    private CorruptLogException corruption(Segment segment, long offset, String reason) {
        return new CorruptLogException(parts.disk, segment.name, offset, reason);
    }

    /** Returns a description of where and why the log's tail was discarded, or null if the log was intact. */
    @Nullable
    String discardedTail() {
        return discardedTail;
    }

    long highestSequence() {
        return highestSequence;
    }
}
