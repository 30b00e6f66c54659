package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.RecordFormat.Header;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads the records of a segment sequentially. Never reads beyond the segment, even if a length is corrupt. */
final class SegmentCursor {
    enum ReadResult {
        RECORD,
        /** The end of the records: a zero in place of a version, or no space for a record. */
        END,
        /** Bytes that are not an intact record. */
        BROKEN
    }

    private final DiskFile file;
    private final long limit;
    private final Checksum checksum;
    private final ByteBuffer buffer;
    private final byte[] headerBytes = new byte[RecordFormat.HEADER_BYTES];
    private long bufferStart;
    private long position;
    private long recordStart;
    private @Nullable Header header;
    private @Nullable Entry entry;
    private String failureReason = "";

    SegmentCursor(DiskFile file, long position, long limit, Checksum checksum, int bufferBytes) {
        this.file = file;
        this.position = position;
        this.limit = limit;
        this.checksum = checksum;
        long bufferSize = Math.max(RecordFormat.HEADER_BYTES, Math.min(bufferBytes, limit - position));
        this.buffer = ByteBuffer.allocate((int) bufferSize);
        this.buffer.limit(0);
    }

    /** Reads the next record, and checks its checksum. */
    ReadResult next() throws IOException {
        ReadResult found = nextHeader();
        if (found != ReadResult.RECORD) {
            return found;
        }
        Header h = header();
        byte[] payload = new byte[h.length()];
        read(ByteBuffer.wrap(payload), recordStart + RecordFormat.HEADER_BYTES);
        found = checked(checksum.of(headerBytes, RecordFormat.CHECKSUM_OFFSET, payload));
        entry = found == ReadResult.RECORD ? h.entry(payload) : null;
        return found;
    }

    /** Like {@link #next()}, but reports the end or a broken record only if a fresh read finds it too. */
    ReadResult nextConfirmed() throws IOException {
        if (next() == ReadResult.RECORD) {
            return ReadResult.RECORD;
        }
        buffer.limit(0);
        failureReason = "";
        return next();
    }

    /** Like {@link #next()}, but does not keep the payload, so it needs no memory for a large one. */
    ReadResult verifyNext() throws IOException {
        ReadResult found = nextHeader();
        if (found != ReadResult.RECORD) {
            return found;
        }
        CRC32C crc = startChecksum();
        for (long at = recordStart + RecordFormat.HEADER_BYTES; at < position; ) {
            if (at < bufferStart || at >= bufferStart + buffer.limit()) {
                fill(at);
            }
            int start = (int) (at - bufferStart);
            int length = (int) Math.min(position - at, buffer.limit() - start);
            crc.update(buffer.array(), start, length);
            at += length;
        }
        return checked((int) crc.getValue());
    }

    private ReadResult checked(int actualChecksum) {
        if (actualChecksum != header().checksum()) {
            failureReason = "the checksum of the record does not match";
            position = recordStart;
            return ReadResult.BROKEN;
        }
        return ReadResult.RECORD;
    }

    /** Reads the next header, and skips the payload without a check. */
    ReadResult nextHeader() throws IOException {
        recordStart = position;
        entry = null;
        if (limit - position < RecordFormat.HEADER_BYTES) {
            return ReadResult.END;
        }
        read(ByteBuffer.wrap(headerBytes), position);
        Header h = Header.read(ByteBuffer.wrap(headerBytes), 0);
        header = h;
        if (h.version() == 0) {
            return ReadResult.END;
        }
        if (!h.isPlausible(limit - position)) {
            failureReason = h.version() != RecordFormat.VERSION
                    ? "record version " + h.version() + " is not known to this release"
                    : "no record begins with these bytes";
            return ReadResult.BROKEN;
        }
        position += RecordFormat.HEADER_BYTES + (long) h.length();
        return ReadResult.RECORD;
    }

    /** Like {@link #nextHeader()}, but returns whether it is the header of the record with this index. */
    boolean nextHeaderIs(long index) throws IOException {
        return nextHeader() == ReadResult.RECORD && header().index() == index;
    }

    /** Starts the checksum of the record whose header was read last. The caller adds the payload. */
    CRC32C startChecksum() {
        CRC32C crc = checksum.start();
        crc.update(headerBytes, 0, RecordFormat.CHECKSUM_OFFSET);
        return crc;
    }

    private void read(ByteBuffer target, long from) throws IOException {
        long at = from;
        while (target.hasRemaining()) {
            if (at < bufferStart || at >= bufferStart + buffer.limit()) {
                if (target.remaining() >= buffer.capacity()) {
                    file.readFully(target, at);
                    return;
                }
                fill(at);
            }
            int start = (int) (at - bufferStart);
            int length = Math.min(target.remaining(), buffer.limit() - start);
            target.put(target.position(), buffer, start, length);
            target.position(target.position() + length);
            at += length;
        }
    }

    private void fill(long at) throws IOException {
        buffer.clear().limit((int) Math.min(buffer.capacity(), limit - at));
        bufferStart = at;
        try {
            file.readFully(buffer, at);
        } finally {
            if (buffer.hasRemaining()) {
                buffer.limit(0);
            }
        }
    }

    Header header() {
        return Objects.requireNonNull(header, "no record was read");
    }

    Entry entry() {
        return Objects.requireNonNull(entry, "no record was read");
    }

    /** Returns the offset of the record last read, of the end, or of the invalid bytes. */
    long recordStart() {
        return recordStart;
    }

    long recordBytes() {
        return RecordFormat.HEADER_BYTES + (long) header().length();
    }

    String failureReason() {
        return failureReason;
    }
}
