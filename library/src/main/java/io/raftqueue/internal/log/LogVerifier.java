package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskFile;
import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.stream.Stream;

/**
 * One pass over the newest snapshot and the sealed files, which checks all their checksums and reports damage to {@link LogDamage}. What
 * it finds never fails the log. For one thread at a time.
 */
public final class LogVerifier {
    private static final int BUFFER_BYTES = 256 << 10;
    /** Opening a file counts as reading this much. */
    private static final int FILE_COST_BYTES = 32 << 10;

    private final LogComponents parts;
    private final ArrayDeque<Segment> files = new ArrayDeque<>();
    private boolean begun;
    /** The offset of the next record in the first file, or 0 before its header. */
    private long position;

    private long nextIndex;

    LogVerifier(LogComponents parts) {
        this.parts = parts;
    }

    public boolean isComplete() {
        return begun && files.isEmpty();
    }

    /** Checks about this many bytes, and returns how many. It does not stop within a record or the snapshot. */
    public long verify(long maxBytes) {
        parts.gate.check();
        long bytes = begun ? 0 : begin();
        while (bytes < maxBytes && !files.isEmpty()) {
            bytes += verify(files.element(), maxBytes - bytes);
        }
        return bytes;
    }

    private long begin() {
        parts.damage.allocateRecord();
        files.clear();
        Stream.concat(parts.compacted.all().stream().map(file -> file.segment), Stream.of(parts.segments.all()))
                .filter(parts.damage::isRepairable)
                .forEach(files::add);
        long bytes = verifySnapshot();
        begun = true;
        return bytes;
    }

    private long verifySnapshot() {
        long index = parts.snapshots.newest().snapshot().index();
        if (index == 0 || !parts.snapshots.retain(index)) {
            return 0;
        }
        String name = SnapshotFile.fileName(index);
        try {
            SnapshotFile.read(parts.disk, name, parts.checksum, parts.gate);
        } catch (DiskFullException noDescriptor) {
            // That says nothing about the file, and the next pass checks it.
        } catch (IOException | CorruptLogException | WrongDirectoryException damage) {
            report(name, damage);
        } finally {
            parts.snapshots.release(index);
        }
        return parts.snapshots.newestBytes();
    }

    /** Continues in the first file, and removes it when it is done. */
    private long verify(Segment file, long maxBytes) {
        long from = position;
        boolean done = true;
        long bytes = from == 0 ? FILE_COST_BYTES : 0;
        if (!file.damaged && file.acquire()) {
            try {
                bytes += from == 0 ? verifyHeaderAndSummary(file) : 0;
                verifyRecords(file, maxBytes);
                done = nextIndex > file.lastIndex();
            } catch (DiskFullException noDescriptor) {
                return maxBytes; // the next step tries again
            } catch (IOException | CorruptLogException | WrongDirectoryException damage) {
                if (!file.isClosed()) {
                    report(file.name, damage);
                }
            } finally {
                file.release();
            }
        }
        bytes += position - from;
        if (done) {
            files.remove();
            position = 0;
        }
        return bytes;
    }

    private void report(String name, Exception damage) {
        parts.gate.check(); // closing the log also makes reads fail
        boolean unused = parts.damage.report(name, damage);
    }

    private long verifyHeaderAndSummary(Segment file) throws IOException {
        var kind = file.compacted ? SegmentHeader.Kind.COMPACTED : SegmentHeader.Kind.LOG;
        SegmentHeader.check(kind, parts.disk, file.file(), parts.incarnation, parts.checksum);
        long bytes = 0;
        if (file.compacted) {
            long summaryEnd = file.capacity - CompactedFile.FOOTER_BYTES;
            ByteBuffer footer = ByteBuffer.allocate(CompactedFile.FOOTER_BYTES);
            file.file().readFully(footer, summaryEnd);
            if (footer.getLong(0) != file.end()) {
                throw new CorruptLogException(parts.disk, file.name, summaryEnd, "its summary cannot be found");
            }
            bytes = verifySummary(file, file.file(), file.end(), summaryEnd);
        } else if (file.isSummarized()) {
            try (DiskFile summary = parts.disk.open(SegmentSummary.fileName(file))) {
                bytes = verifySummary(file, summary, 0, summary.size());
            }
        }
        position = SegmentHeader.BYTES;
        nextIndex = file.firstIndex();
        return bytes;
    }

    private long verifySummary(Segment file, DiskFile summary, long from, long to) throws IOException {
        var copy = new Segment(parts.disk, file.name, file.sequence, file.capacity);
        if (SegmentSummary.read(summary, from, to, copy, new TermIndex(), new InternalIndex(), parts.checksum)
                == null) {
            throw new CorruptLogException(parts.disk, summary.name(), from, "its summary cannot be read");
        }
        return to - from;
    }

    private void verifyRecords(Segment file, long maxBytes) throws IOException {
        long from = position;
        var cursor = new SegmentCursor(file.file(), from, file.end(), parts.checksum, BUFFER_BYTES);
        while (nextIndex <= file.lastIndex() && position - from < maxBytes) {
            if (cursor.verifyNext() != SegmentCursor.ReadResult.RECORD
                    || cursor.header().index() != nextIndex) {
                String reason = cursor.failureReason().isEmpty() ? "it is not there" : cursor.failureReason();
                throw new CorruptLogException(parts.disk, file.name, position, "record " + nextIndex + ": " + reason);
            }
            position += cursor.recordBytes();
            nextIndex++;
        }
    }
}
