package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A file with bodies that are no longer in the log. They were copied out of segments with few live messages, or came
 * with an installed snapshot. The file is immutable once published. It is a segment file, and each record
 * ({@link RecordFormat}, numbered from 1) has messages of one queue with consecutive ids:
 *
 * <pre>
 *  0  i64  uid of the queue
 *  8  i64  first id
 * 16  i32  number of messages; for each: i32 length, body
 * </pre>
 *
 * After the records there is a {@link SegmentSummary}, and its offset in the last 8 bytes.
 */
final class CompactedFile {
    static final int RECORD_HEADER_BYTES = 20;
    static final int FOOTER_BYTES = 8;

    final Segment segment;
    final long installedWith;
    private final RecordFinder records;

    private CompactedFile(Segment segment, long installedWith, RecordFinder records) {
        this.segment = segment;
        this.installedWith = installedWith;
        this.records = records;
    }

    static CompactedFile open(RecordFinder records, FailureGate gate, String name, long sequence, UUID incarnation)
            throws IOException {
        DiskDirectory disk = records.disk;
        Checksum checksum = records.checksum;
        try (DiskFile file = disk.open(name)) {
            SegmentHeader.Validated header =
                    SegmentHeader.check(SegmentHeader.Kind.COMPACTED, disk, file, incarnation, checksum);
            Segment segment = new Segment(disk, name, sequence, header.capacity());
            CompactedFile compacted = new CompactedFile(segment, header.installedWith(), records);
            segment.forgetOnDelete(records.metadata);
            long summaryEnd = header.capacity() - FOOTER_BYTES;
            ByteBuffer footer = Rereads.confirmed(file, summaryEnd, FOOTER_BYTES);
            long start = footer.getLong(0);
            RunTable.Region runs = start < SegmentHeader.BYTES
                    ? null
                    : SegmentSummary.read(
                            file, start, summaryEnd, segment, new TermIndex(), new InternalIndex(), checksum);
            if (runs != null && compacted.readRuns(runs, gate)) {
                segment.markSummarized();
                return compacted;
            }
            throw new CorruptLogException(disk, name, summaryEnd, "its summary cannot be read");
        }
    }

    /** Reads the runs. Returns false if they are invalid for a file of this size. */
    private boolean readRuns(RunTable.Region region, FailureGate gate) throws IOException {
        try {
            segment.replaceRuns(RunTable.open(records, gate, region));
        } catch (IllegalArgumentException e) {
            return false; // the checksum matches, but the content is invalid
        }
        segment.countMessages(segment.runs().messages() - segment.messages());
        return segment.messages() <= segment.end() / Integer.BYTES
                && segment.runs().liesWithin(segment.firstIndex(), segment.lastIndex());
    }

    /**
     * Returns the number of messages in a record.
     *
     * @throws IllegalArgumentException if the lengths in the payload do not match its size
     */
    static int messagesIn(byte[] payload) {
        if (payload.length < RECORD_HEADER_BYTES) {
            throw new IllegalArgumentException("a record of " + payload.length + " bytes");
        }
        ByteBuffer b = ByteBuffer.wrap(payload).position(RECORD_HEADER_BYTES);
        int count = b.getInt(RECORD_HEADER_BYTES - Integer.BYTES);
        for (int i = 0; i < count; i++) {
            int length = b.remaining() < Integer.BYTES ? -1 : b.getInt();
            if (length < 0 || length > b.remaining()) {
                throw new IllegalArgumentException("a message of " + length + " bytes in " + b.remaining());
            }
            b.position(b.position() + length);
        }
        if (count <= 0 || b.hasRemaining()) {
            throw new IllegalArgumentException(count + " messages, and " + b.remaining() + " trailing bytes");
        }
        return count;
    }

    static List<byte[]> bodies(byte[] payload) {
        ByteBuffer b = ByteBuffer.wrap(payload).position(RECORD_HEADER_BYTES);
        List<byte[]> bodies = new ArrayList<>();
        while (b.hasRemaining()) {
            byte[] body = new byte[b.getInt()];
            b.get(body);
            bodies.add(body);
        }
        return bodies;
    }

    /**
     * Returns the body at the location and possibly the following ones of its record, or null if the file was deleted.
     *
     * @param window see {@link ReadAhead}
     */
    @Nullable
    List<byte[]> bodies(RunList.Location location, int window, FailureGate gate, String path) {
        boolean sequential = window >= CompactedFileWriter.RECORD_BYTES / 2;
        return withFile(gate, () -> {
            PartialRecord record =
                    sequential ? null : records.large(segment, location.entry(), CompactedRecord.CELLS_PER_BLOCK);
            List<byte[]> bodies = record == null
                    ? null
                    : record.tryRead(() -> CompactedRecord.bodies(record, location.slot(), window));
            if (bodies != null) {
                return bodies;
            }
            byte[] payload = payload(location.entry(), path);
            if (record != null) {
                CompactedRecord.remember(record.checksums, payload);
            }
            return CompactedRecord.bodies(payload, location.slot(), record == null ? ReadAhead.MAX_WINDOW : window);
        });
    }

    /** Returns the payload of a record, or null if the file was deleted. */
    byte @Nullable [] read(long ordinal, FailureGate gate, String path) {
        return withFile(gate, () -> payload(ordinal, path));
    }

    private byte[] payload(long ordinal, String path) throws IOException {
        SegmentCursor cursor = records.before(segment, ordinal, RecordFinder.POINT_BUFFER);
        if (cursor.next() != SegmentCursor.ReadResult.RECORD || cursor.entry().index() != ordinal) {
            throw new CorruptLogException(
                    path,
                    segment.name,
                    cursor.recordStart(),
                    "compacted record " + ordinal + " should be there: " + cursor.failureReason(),
                    null);
        }
        return cursor.entry().payload();
    }

    private <T> @Nullable T withFile(FailureGate gate, Rereads.Read<T> read) {
        if (!segment.acquire()) {
            return null;
        }
        try {
            return Rereads.onFailure(read);
        } catch (IOException | CorruptLogException e) {
            if (segment.isClosed()) {
                return null; // as in LogReader
            }
            throw gate.failRead(segment.name, "reading " + segment.name, e);
        } finally {
            segment.release();
        }
    }
}
