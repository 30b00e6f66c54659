package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter.ChunkSink;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * The state or the runs inside a {@link SnapshotFile}. Each call opens the file, so it must be the newest snapshot or be
 * {@linkplain SnapshotStore#retain retained}. A read error or damage is reported to the gate.
 *
 * @param crc the unsalted CRC-32C of these bytes alone, from which the checksums of files and frames are derived
 */
record StateInFile(DiskDirectory disk, FailureGate gate, String name, long position, int size, int crc)
        implements EncodedState {
    static final int CHUNK_BYTES = 64 << 10;

    /** A state is copied to the heap only if it takes at most this fraction of it. */
    private static final int HEAP_DIVISOR = 8;

    /** Passes a part of a file to the sink, and returns its unsalted CRC-32C. */
    static int scan(DiskFile file, long from, int count, ChunkSink sink) throws IOException {
        CRC32C crc = new CRC32C();
        byte[] chunk = new byte[Math.min(count, CHUNK_BYTES)];
        for (int done = 0; done < count; ) {
            int length = Math.min(chunk.length, count - done);
            Rereads.confirmed(file, ByteBuffer.wrap(chunk, 0, length), from + done);
            crc.update(chunk, 0, length);
            sink.accept(chunk, length);
            done += length;
        }
        return (int) crc.getValue();
    }

    @Override
    public void writeTo(ChunkSink sink) {
        try (DiskFile file = disk.open(name)) {
            if (scan(file, position, size, sink) != crc) {
                throw failure(new CorruptLogException(disk, name, 0, "its checksum does not match"));
            }
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Throws if the file was damaged since it was written or opened. */
    void verify() {
        writeTo((bytes, count) -> {});
    }

    @Override
    public <T> T decode(Function<WireReader, T> decoder) {
        verify();
        try (DiskFile file = disk.open(name)) {
            return decoder.apply(new WireReader(FORMAT_NAME, size, (offset, target) -> read(file, offset, target)));
        } catch (IOException e) {
            throw failure(e);
        }
    }

    @Override
    public ByteBuffer toBuffer() {
        if (size <= Runtime.getRuntime().maxMemory() / HEAP_DIVISOR) {
            return EncodedState.super.toBuffer();
        }
        verify();
        try (DiskFile file = disk.open(name)) {
            return file.map(position, size);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Fills the buffer from this offset of the state, without verifying the bytes. */
    void read(int offset, ByteBuffer target) {
        try (DiskFile file = disk.open(name)) {
            read(file, offset, target);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private void read(DiskFile file, int offset, ByteBuffer target) {
        try {
            Rereads.confirmed(file, target, position + offset);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private LogException failure(Exception cause) {
        return gate.failRead(name, "reading " + name, cause);
    }
}
