package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The file {@value #NAME}, which holds one {@link ClockCheckpoint}. It is written at most a few times per second and fsynced
 * only on graceful shutdown or when the previous value would mislead, so after a power loss it may be a few seconds
 * stale. A missing or invalid file is not corruption: the downtime then counts as zero.
 *
 * <pre>
 *  0  i32  magic, version in the last byte
 *  4  i64  term
 * 12  i64  time
 * 20  i64  how far the wall clock is ahead
 * 28  u8   1 = shared
 * 29  u32  CRC-32C of the incarnation and the bytes before
 * </pre>
 */
final class ClockFile implements AutoCloseable {
    static final String NAME = "clock";
    private static final int MAGIC = 0x52514301;
    private static final int CHECKSUM_OFFSET = 29;
    private static final int BYTES = CHECKSUM_OFFSET + 4;

    private final DiskFile file;
    private final Checksum checksum;

    private ClockFile(DiskFile file, Checksum checksum) {
        this.file = file;
        this.checksum = checksum;
    }

    static ClockFile open(DiskDirectory disk, Checksum checksum) throws IOException {
        boolean exists = disk.list().contains(NAME);
        ClockFile clock = new ClockFile(exists ? disk.open(NAME) : disk.create(NAME), checksum);
        if (clock.file.size() < BYTES) {
            clock.file.writeFully(ByteBuffer.allocate(BYTES), 0); // so that later writes do not fail on a full disk
        }
        return clock;
    }

    @Nullable
    ClockCheckpoint read() throws IOException {
        if (file.size() < BYTES) {
            return null;
        }
        ByteBuffer b = ByteBuffer.allocate(BYTES);
        Rereads.confirmed(file, b, 0);
        boolean valid = b.getInt(0) == MAGIC && b.getInt(CHECKSUM_OFFSET) == checksum.of(b.array(), 0, CHECKSUM_OFFSET);
        return valid ? new ClockCheckpoint(b.getLong(4), b.getLong(12), b.getLong(20), b.get(28) == 1) : null;
    }

    /** Writes the checkpoint. On a full disk the previous one may remain, which is also valid. */
    void write(ClockCheckpoint checkpoint) throws IOException {
        ByteBuffer b = ByteBuffer.allocate(BYTES);
        b.putInt(MAGIC).putLong(checkpoint.term()).putLong(checkpoint.time()).putLong(checkpoint.wallAhead());
        b.put((byte) (checkpoint.shared() ? 1 : 0));
        file.tryWrite(b.putInt(checksum.of(b.array(), 0, CHECKSUM_OFFSET)).flip(), 0);
    }

    /** Fsyncs the last checkpoint unless the disk is full. */
    void force() throws IOException {
        file.tryForce();
    }

    @Override
    public void close() {
        file.close();
    }
}
