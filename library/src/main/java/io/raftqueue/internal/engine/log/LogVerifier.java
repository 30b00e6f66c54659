package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * One pass over the newest snapshot and the sealed files, which checks all their checksums and reports damage to {@link LogDamage}. What
 * it finds never fails the log. A recheck is a pass over only the damaged files, which clears those that are intact. For one thread at a time.
 */
public final class LogVerifier {
    private static final int BUFFER_BYTES = 256 << 10;
    /** Opening a file counts as reading this much. */
    private static final int FILE_COST_BYTES = 32 << 10;

    private final LogComponents parts;
    private final ArrayDeque<Segment> files = new ArrayDeque<>();
    private final boolean recheck;
    private boolean begun;
    private boolean ioError;
    /** The offset of the next record in the first file, or 0 before its header. */
    private long position;

    private long nextIndex;

    LogVerifier(LogComponents parts, boolean recheck) {
        this.parts = parts;
        this.recheck = recheck;
    }

    /** Whether a file could not be read, which says nothing about its bytes. */
    public boolean hasMetIoError() {
        return ioError;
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
        parts.damage
                .files()
                .filter(file -> recheck ? file.damaged : parts.damage.isRepairable(file) && isDurable(file))
                .forEach(files::add);
        long bytes = recheck == parts.damage.isSnapshotDamaged() ? verifySnapshot() : 0;
        begun = true;
        return bytes;
    }

    /** Even committed entries of a sealed segment may be only in {@link UnforcedEntries}, if the disk lags. */
    private boolean isDurable(Segment file) {
        return file.compacted || file.lastIndex() <= parts.writer.durable();
    }

    private long verifySnapshot() {
        long index = parts.snapshots.newest().snapshot().index();
        if (index == 0 || !parts.snapshots.retain(index)) {
            return 0;
        }
        String name = SnapshotFile.fileName(index);
        try {
            Rereads.onFailure(() -> SnapshotFile.read(parts.disk, name, parts.checksum, parts.gate));
            if (recheck) {
                parts.damage.onSnapshotIntact(index);
            }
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
        if (file.damaged == recheck && file.acquire()) {
            try {
                bytes += from == 0 ? Rereads.onFailure(() -> verifyHeaderAndSummary(file)) : 0;
                done = Rereads.onFailure(() -> verifyRecords(file, maxBytes));
                if (done && recheck) {
                    parts.damage.onIntact(file);
                }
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
        ioError |= damage instanceof IOException;
        boolean unused = parts.damage.report(name, damage);
    }

    private long verifyHeaderAndSummary(Segment file) throws IOException {
        var kind = file.compacted ? SegmentHeader.Kind.COMPACTED : SegmentHeader.Kind.LOG;
        SegmentHeader.check(kind, parts.disk, file.file(), parts.incarnation, parts.checksum);
        long bytes = 0;
        if (file.compacted) {
            long summaryEnd = file.capacity - CompactedFile.FOOTER_BYTES;
            ByteBuffer footer = Rereads.confirmed(file.file(), summaryEnd, CompactedFile.FOOTER_BYTES);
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

    /** Returns whether it has reached the end of the file. */
    private boolean verifyRecords(Segment file, long maxBytes) throws IOException {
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
        return nextIndex > file.lastIndex();
    }
}
