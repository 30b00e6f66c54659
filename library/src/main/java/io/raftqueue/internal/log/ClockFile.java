package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The file {@value #NAME}, which holds one {@link ClockNote}. It is written at most a few times per second and fsynced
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
    private static final int CHECKSUM_AT = 29;
    private static final int BYTES = CHECKSUM_AT + 4;

    private final DiskFile file;
    private final Checksum checksum;

    private ClockFile(DiskFile file, Checksum checksum) {
        this.file = file;
        this.checksum = checksum;
    }

    static ClockFile open(DiskDirectory disk, Checksum checksum) throws IOException {
        boolean there = disk.list().contains(NAME);
        ClockFile clock = new ClockFile(there ? disk.open(NAME) : disk.create(NAME), checksum);
        if (clock.file.size() < BYTES) {
            clock.file.writeFully(ByteBuffer.allocate(BYTES), 0); // so that later writes do not fail on a full disk
        }
        return clock;
    }

    @Nullable
    ClockNote read() throws IOException {
        if (file.size() < BYTES) {
            return null;
        }
        ByteBuffer b = ByteBuffer.allocate(BYTES);
        file.readFully(b, 0);
        boolean whole = b.getInt(0) == MAGIC && b.getInt(CHECKSUM_AT) == checksum.of(b.array(), 0, CHECKSUM_AT);
        return whole ? new ClockNote(b.getLong(4), b.getLong(12), b.getLong(20), b.get(28) == 1) : null;
    }

    /** Writes the checkpoint. On a full disk the previous one may remain, which is also valid. */
    void write(ClockNote note) throws IOException {
        ByteBuffer b = ByteBuffer.allocate(BYTES);
        b.putInt(MAGIC).putLong(note.term()).putLong(note.time()).putLong(note.wallAhead());
        b.put((byte) (note.shared() ? 1 : 0));
        file.writeIfRoom(b.putInt(checksum.of(b.array(), 0, CHECKSUM_AT)).flip(), 0);
    }

    /** Fsyncs the last checkpoint unless the disk is full. */
    void force() throws IOException {
        file.forceIfRoom();
    }

    @Override
    public void close() {
        file.close();
    }
}
