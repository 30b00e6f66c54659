package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.RecordFormat.Header;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Scans the bytes after the last intact record of a segment, to distinguish a torn write from corruption. */
record TailScan(DiskFile file, Checksum checksum) {
    private static final int CHUNK = 1 << 20;
    /** Bounds the search, because message bodies may look like records. Reaching it counts as corruption. */
    private static final long MAX_BYTES_CHECKED = 1L << 30;

    boolean allZero(long from, long until) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK, Math.max(1, until - from)));
        for (long at = from; at < until; at += chunk.capacity()) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), until - at));
            Rereads.confirmed(file, chunk, at);
            chunk.flip();
            if (firstNonZero(chunk, 0) < chunk.limit()) {
                return false;
            }
        }
        return true;
    }

    private static int firstNonZero(ByteBuffer chunk, int from) {
        int at = from;
        while (at + Long.BYTES <= chunk.limit() && chunk.getLong(at) == 0) {
            at += Long.BYTES;
        }
        while (at < chunk.limit() && chunk.get(at) == 0) {
            at++;
        }
        return at;
    }

    /**
     * Returns the offset of an intact record that was written when the invalid entry was already durable, or -1. Tries
     * every offset, because the length of the invalid record is unknown.
     */
    long findProofOfDurability(long invalidIndex, long from, long until) throws IOException {
        long maxEntries = (until - from) / RecordFormat.HEADER_BYTES + 1;
        long checked = 0;
        ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK, until - from));
        for (long start = from; until - start >= RecordFormat.HEADER_BYTES; ) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), until - start));
            Rereads.confirmed(file, chunk, start);
            chunk.flip();
            int last = chunk.limit() - RecordFormat.HEADER_BYTES;
            for (int at = firstNonZero(chunk, 0); at <= last; at = firstNonZero(chunk, at + 1)) {
                Header header = Header.read(chunk, at);
                if (!header.isPlausible(until - start - at)
                        || header.index() < invalidIndex
                        || header.index() > invalidIndex + maxEntries
                        || header.durableWhenWritten() < invalidIndex) {
                    continue;
                }
                checked += header.length();
                if (checked > MAX_BYTES_CHECKED || isIntact(header, start + at)) {
                    return start + at;
                }
            }
            start += last + 1;
        }
        return -1;
    }

    private boolean isIntact(Header header, long at) throws IOException {
        byte[] record = new byte[RecordFormat.HEADER_BYTES + header.length()];
        Rereads.confirmed(file, ByteBuffer.wrap(record), at);
        byte[] payload = Arrays.copyOfRange(record, RecordFormat.HEADER_BYTES, record.length);
        return checksum.of(record, RecordFormat.CHECKSUM_OFFSET, payload) == header.checksum();
    }
}
