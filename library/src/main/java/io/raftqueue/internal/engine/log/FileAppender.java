package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Writes a stream of bytes to a file through a small buffer, and computes its checksum. Not thread-safe. */
final class FileAppender {
    private final DiskDirectory disk;
    private final DiskFile file;
    private final long start;
    private final CRC32C crc = new CRC32C();
    private WireWriter buffer = new WireWriter(0);
    private int written;

    FileAppender(DiskDirectory disk, DiskFile file, long start) {
        this.disk = disk;
        this.file = file;
        this.start = start;
    }

    void append(byte[] bytes, int count) throws IOException {
        crc.update(bytes, 0, count);
        buffer.putBytes(bytes, 0, count);
        if (buffer.size() >= StateInFile.CHUNK_BYTES) {
            flush();
        }
    }

    void append(EncodedState content) throws IOException {
        try {
            content.writeTo((bytes, count) -> {
                try {
                    append(bytes, count);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    void appendInt(int value) throws IOException {
        append(ByteBuffer.allocate(Integer.BYTES).putInt(value).array(), Integer.BYTES);
    }

    void flush() throws IOException {
        SegmentPreallocator.requireFreeSpace(disk, buffer.size());
        file.writeFully(ByteBuffer.wrap(buffer.backing(), 0, buffer.size()), start + written);
        written = size();
        buffer = new WireWriter(0);
    }

    /** Returns the number of appended bytes. */
    int size() {
        return Math.addExact(written, buffer.size());
    }

    /** Returns the unsalted CRC-32C of the appended bytes. */
    int crc() {
        return (int) crc.getValue();
    }
}
