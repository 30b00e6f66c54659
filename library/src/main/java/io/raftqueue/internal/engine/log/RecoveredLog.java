package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The segments and entries that recovery has read so far. */
final class RecoveredLog {
    private static final int SCAN_BUFFER = 1 << 20;

    private final LogComponents parts;
    private final long snapshotIndex;
    private final long logStart;
    private final long runsFrom;

    final SegmentList segments = new SegmentList();
    final List<Segment> empty = new ArrayList<>();
    final Map<Segment, RunTable.Region> summaries = new LinkedHashMap<>();
    private long last;
    private long lastTerm;
    private long lastTime;
    private @Nullable Configuration configuration;

    RecoveredLog(LogComponents parts, SnapshotFile snapshot) {
        this.parts = parts;
        this.snapshotIndex = snapshot.snapshot().index();
        this.logStart = snapshot.logStart();
        this.runsFrom = snapshot.runsFrom();
    }

    long last() {
        return Math.max(last, logStart);
    }

    long lastTerm() {
        return lastTerm;
    }

    long lastTime() {
        return lastTime;
    }

    /** Returns the newest configuration after the snapshot, or null. */
    @Nullable
    Configuration configuration() {
        return configuration;
    }

    /** Adds a segment. An empty one is kept for later use. */
    void add(Segment segment) {
        if (segment.isEmpty()) {
            empty.add(segment);
        } else {
            segments.add(segment);
        }
    }

    /** Reads a full segment's summary in place of its records, which are then checked when they are read. */
    boolean loadSummary(Segment segment, Set<String> names) throws IOException {
        String name = SegmentSummary.fileName(segment);
        if (!names.contains(name)) {
            return false;
        }
        if (parts.salvage && FlippedBit.correctFile(parts.disk, name, parts.checksum)) {
            parts.reportCorruption(new CorruptLogException(parts.disk, name, -1, "one bit is flipped"));
        }
        TermIndex segmentTerms = new TermIndex();
        InternalIndex segmentInternal = new InternalIndex();
        RunTable.Region runs;
        try (DiskFile file = parts.disk.open(name)) {
            runs = SegmentSummary.read(file, 0, file.size(), segment, segmentTerms, segmentInternal, parts.checksum);
        }
        if (runs == null || segment.lastIndex() >= runsFrom) {
            segment.restore(0, 0, SegmentHeader.BYTES);
            segment.sparseIndex.truncateFrom(0);
            segment.countMessages(-segment.messages());
            return false;
        }
        checkOrder(segment, 0, segment.firstIndex(), segmentTerms.at(segment.firstIndex()), true);
        parts.terms.addAll(segmentTerms);
        segmentInternal.within(segment.firstIndex(), segment.lastIndex()).forEach(parts.internal::add);
        summaries.put(segment, runs);
        segment.markSummarized();
        last = segment.lastIndex();
        lastTerm = segmentTerms.at(last);
        return true;
    }

    /** Reads the intact records before {@code truncateFrom} (0 means all). Returns the cursor after them. */
    SegmentCursor scan(Segment segment, long truncateFrom) throws IOException {
        SegmentCursor cursor =
                new SegmentCursor(segment.file(), SegmentHeader.BYTES, segment.capacity, parts.checksum, (int)
                        Math.min(SCAN_BUFFER, segment.capacity));
        while (nextIntact(segment, cursor)) {
            Entry entry = cursor.entry();
            if (truncateFrom > 0 && entry.index() >= truncateFrom) {
                return cursor;
            }
            checkOrder(segment, cursor.recordStart(), entry.index(), entry.term(), segment.isEmpty());
            BlockChecksums.onAppend(parts.metadata, segment, cursor.recordStart(), entry);
            segment.recordAppend(entry.index(), cursor.recordBytes());
            parts.terms.add(entry.index(), entry.term());
            if (entry.internal()) {
                parts.internal.add(entry.index());
                Configuration changed = LogDamage.configurationIn(entry.payload());
                if (changed != null && entry.index() > snapshotIndex) {
                    configuration = changed;
                }
            }
            parts.tail.add(entry);
            last = entry.index();
            lastTerm = entry.term();
            lastTime = entry.time();
        }
        if (!segment.isEmpty() && segment.lastIndex() < runsFrom) {
            throw new CorruptLogException(
                    parts.disk, SegmentSummary.fileName(segment), -1, "it is missing or cannot be read");
        }
        return cursor;
    }

    /** Moves to the next record. A salvage skips damaged ones that the snapshot covers, because no replay needs them. */
    private boolean nextIntact(Segment segment, SegmentCursor cursor) throws IOException {
        SegmentCursor.ReadResult found = cursor.nextConfirmed();
        while (found == SegmentCursor.ReadResult.BROKEN && parts.salvage && last() < snapshotIndex) {
            String reason = cursor.failureReason();
            if (cursor.nextHeader() != SegmentCursor.ReadResult.RECORD
                    || cursor.header().index() > snapshotIndex) {
                return false;
            }
            checkOrder(segment, cursor.recordStart(), cursor.header().index(), lastTerm, segment.isEmpty());
            last = cursor.header().index();
            parts.reportCorruption(
                    corruption(segment, cursor.recordStart(), "entry " + last + " is broken (" + reason + ")"));
            segment.recordAppend(last, cursor.recordBytes());
            parts.terms.add(last, lastTerm);
            found = cursor.nextConfirmed();
        }
        return found == SegmentCursor.ReadResult.RECORD;
    }

    private void checkOrder(Segment segment, long offset, long index, long term, boolean firstOfSegment) {
        long expected = last() + 1;
        boolean reclaimedBefore = firstOfSegment && index > expected && index - 1 <= snapshotIndex;
        if (index != expected && !reclaimedBefore) {
            throw corruption(segment, offset, "entry " + index + " follows where " + expected + " belongs");
        }
        if (reclaimedBefore) {
            parts.terms.truncateFrom(0);
            parts.internal.truncateFrom(0);
        }
        if (term < lastTerm) {
            throw corruption(segment, offset, "entry " + index + " has term " + term + " after term " + lastTerm);
        }
    }

    private CorruptLogException corruption(Segment segment, long offset, String reason) {
        return new CorruptLogException(parts.disk, segment.name, offset, reason);
    }
}
