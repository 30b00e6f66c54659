package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The file {@value #NAME}, which holds two watermarks: the durable index and the highest known commit index. It is
 * written after each fsync of the log but is not fsynced with it, so it adds no latency. It survives a process crash and
 * may be stale after a power loss. Recovery treats an invalid record at or below the durable index as corruption rather
 * than a torn write. A follower knows that only a restored leader can conflict with entries up to the commit index.
 *
 * <pre>
 *  0  i32  magic, version in the last byte
 *  4  i64  generation of the log it belongs to, see {@link TermAndVote}
 * 12  i64  index
 * 20  u32  CRC-32C of the incarnation and the bytes before
 * 24  i64  generation, as above; older releases neither write nor read from here on
 * 32  i64  index of a committed entry
 * 40  u32  CRC-32C of the incarnation and the bytes from 24 on
 * </pre>
 */
final class DurableWatermark implements AutoCloseable {
    static final String NAME = "durable";
    private static final int MAGIC = 0x52514401;
    private static final int BYTES = 24;
    private static final int CHECKSUM_OFFSET = 20;
    private static final int COMMITTED_OFFSET = 24;
    private static final int COMMITTED_CHECKSUM_OFFSET = 40;
    private static final int TOTAL_BYTES = 44;

    private final DiskFile file;
    private final Checksum checksum;
    private final ByteBuffer buffer = ByteBuffer.allocate(TOTAL_BYTES);
    private volatile long committed;
    private long storedCommitted;

    private DurableWatermark(DiskFile file, Checksum checksum) {
        this.file = file;
        this.checksum = checksum;
    }

    static DurableWatermark open(DiskDirectory disk, Checksum checksum) throws IOException {
        boolean exists = disk.list().contains(NAME);
        DurableWatermark watermark = new DurableWatermark(exists ? disk.open(NAME) : disk.create(NAME), checksum);
        if (watermark.file.size() < BYTES) {
            watermark.write(-1, 0); // allocates the space now, so that later writes do not fail on a full disk
        }
        return watermark;
    }

    /**
     * Returns the durable index, or 0 if there is no watermark for this generation. A missing watermark is not
     * corruption.
     */
    long read(long generation) throws IOException {
        if (file.size() < BYTES) {
            return 0;
        }
        ByteBuffer b = ByteBuffer.allocate((int) Math.min(TOTAL_BYTES, file.size()));
        Rereads.confirmed(file, b, 0);
        storedCommitted = readCommitted(b.array(), generation);
        committed = storedCommitted;
        boolean valid = b.getInt(0) == MAGIC && b.getInt(CHECKSUM_OFFSET) == checksum.of(b.array(), 0, CHECKSUM_OFFSET);
        return valid && b.getLong(4) == generation ? b.getLong(12) : 0;
    }

    private long readCommitted(byte[] bytes, long generation) {
        ByteBuffer b = ByteBuffer.wrap(bytes);
        boolean valid = b.capacity() == TOTAL_BYTES
                && b.getInt(COMMITTED_CHECKSUM_OFFSET)
                        == checksum.of(bytes, COMMITTED_OFFSET, COMMITTED_CHECKSUM_OFFSET - COMMITTED_OFFSET);
        return valid && b.getLong(COMMITTED_OFFSET) == generation ? b.getLong(COMMITTED_OFFSET + 8) : 0;
    }

    /** Returns the highest known commit index, or 0. */
    long committed() {
        return committed;
    }

    /**
     * Raises the commit index, which the next {@link #write} stores. Called on the Raft thread, whose commit index may
     * be lower than the stored one right after startup.
     */
    void committed(long index) {
        if (index > committed) {
            committed = index;
        }
    }

    /** Writes the watermarks. On a full disk the previous ones may remain, which are also valid. */
    void write(long generation, long index) throws IOException {
        buffer.clear();
        buffer.putInt(MAGIC).putLong(generation).putLong(index);
        buffer.putInt(checksum.of(buffer.array(), 0, CHECKSUM_OFFSET));
        long commitIndex = Math.min(committed, index);
        buffer.putLong(generation).putLong(commitIndex);
        buffer.putInt(checksum.of(buffer.array(), COMMITTED_OFFSET, COMMITTED_CHECKSUM_OFFSET - COMMITTED_OFFSET))
                .flip();
        if (file.tryWrite(buffer, 0)) {
            storedCommitted = commitIndex;
        }
    }

    /** Whether {@link #write} with this index would store a higher commit index. */
    boolean hasNewerCommit(long index) {
        return Math.min(committed, index) > storedCommitted;
    }

    /** Fsyncs the watermarks unless the disk is full. */
    void force() throws IOException {
        file.tryForce();
    }

    @Override
    public void close() {
        file.close();
    }
}
