package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DryRunDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds bodies in the damaged segments whose summary has one flipped bit. Nothing else tells which messages their records hold. The
 * correction may be wrong, so a repair needs a second member to confirm each body. It changes no file. Not thread-safe.
 */
final class CorrectedSummaries implements AutoCloseable {
    /** Receives a body, and returns whether it has accepted it. */
    interface Sink {
        boolean accept(long id, byte[] body);
    }

    private final LogComponents parts;
    private final DiskDirectory dryRun;
    private final RecordFinder records;
    private final List<Segment> segments = new ArrayList<>();
    /** The index of the entry that was read last. */
    private long entry;
    /** The payload of that entry, or null if it is unreadable. */
    private byte @Nullable [] payload;

    CorrectedSummaries(LogComponents parts) {
        this.parts = parts;
        this.dryRun = new DryRunDirectory(parts.disk);
        this.records = new RecordFinder(dryRun, parts.checksum, new MetadataCache(1 << 20));
        for (String name : parts.damage.fileNames()) {
            try {
                open(name);
            } catch (IOException | IllegalArgumentException unusable) {
                // The damage is wider, or a repair has deleted the file. Its bodies remain missing.
            }
        }
    }

    private void open(String name) throws IOException {
        long sequence = SegmentHeader.sequenceOf(name);
        if (sequence < 0) {
            return;
        }
        Segment segment;
        try (DiskFile file = dryRun.open(name)) {
            segment = new Segment(dryRun, name, sequence, file.size());
        }
        String summary = SegmentSummary.fileName(segment);
        if (!FlippedBit.correctFile(dryRun, summary, parts.checksum)) {
            return;
        }
        RunTable.Region region;
        try (DiskFile file = dryRun.open(summary)) {
            region = SegmentSummary.read(
                    file, 0, file.size(), segment, new TermIndex(), new InternalIndex(), parts.checksum);
        }
        if (region != null) {
            segment.replaceRuns(RunTable.open(records, new FailureGate(dryRun.path(), true), region));
            if (segment.runs().liesWithin(segment.firstIndex(), segment.lastIndex())) {
                segments.add(segment);
            }
        }
    }

    /** Passes a queue's bodies with {@code fromId <= id < toId} to the sink. Returns the ID that it has refused, or else {@code toId}. */
    long read(long uid, long fromId, long toId, Sink sink) {
        long[] end = {toId};
        for (Segment segment : segments) {
            segment.runs().forEach(uid, fromId, end[0], (firstId, count, index, slot) -> {
                for (int i = 0; i < count && firstId + i < end[0]; i++) {
                    byte[] body = body(segment, index, slot + i);
                    if (body != null && !sink.accept(firstId + i, body)) {
                        end[0] = firstId + i;
                    }
                }
            });
        }
        return end[0];
    }

    private byte @Nullable [] body(Segment segment, long index, int slot) {
        try {
            if (index != entry) {
                entry = index;
                payload = null;
                SegmentCursor cursor = records.before(segment, index, RecordFinder.POINT_BUFFER);
                if (cursor.next() == SegmentCursor.ReadResult.RECORD
                        && cursor.entry().index() == index) {
                    payload = cursor.entry().payload();
                }
            }
            return payload == null ? null : parts.bodies.format.body(payload, slot);
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException unreadable) {
            return null;
        }
    }

    @Override
    public void close() {
        segments.forEach(Segment::close); // closing the dry run would close the log's directory
    }
}
