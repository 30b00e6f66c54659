package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Writes entries as records, with one write per full buffer. Not thread-safe. */
final class RecordOutput {
    private final Checksum checksum;
    private final ByteBuffer buffer;
    private final byte[] header = new byte[RecordFormat.HEADER_BYTES];

    RecordOutput(Checksum checksum, int bufferBytes) {
        this.checksum = checksum;
        this.buffer = ByteBuffer.allocateDirect(bufferBytes);
    }

    /**
     * @param durable the index of the last durable entry
     */
    void write(DiskFile file, long offset, List<Entry> entries, long durable) throws IOException {
        long at = offset;
        buffer.clear();
        for (Entry entry : entries) {
            RecordFormat.writeHeader(header, entry, durable, checksum);
            at = put(file, header, at);
            at = put(file, entry.payload(), at);
        }
        flush(file, at);
    }

    /** Adds to the buffer, and writes it whenever it is full. Returns the file position of the buffer's start. */
    private long put(DiskFile file, byte[] source, long bufferStart) throws IOException {
        long start = bufferStart;
        for (int from = 0; from < source.length; ) {
            if (!buffer.hasRemaining()) {
                start += flush(file, start);
            }
            int length = Math.min(source.length - from, buffer.remaining());
            buffer.put(source, from, length);
            from += length;
        }
        return start;
    }

    private int flush(DiskFile file, long at) throws IOException {
        int length = buffer.position();
        buffer.flip();
        file.writeFully(buffer, at);
        buffer.clear();
        return length;
    }
}
