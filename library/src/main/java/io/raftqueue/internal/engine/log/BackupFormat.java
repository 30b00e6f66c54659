package io.raftqueue.internal.engine.log;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * The format of a backup: 8 bytes {@code RQBACK}, 0, version 1; one frame as in {@link TransferFormat}, with type 0;
 * then a complete stream of that format, which ends with its last frame. Backups are kept for years: each release reads
 * those of all releases before it.
 *
 * <pre>
 * type 0:  i64  wall-clock time of creation, in milliseconds since 1970
 *          u8   1 = the clocks are known
 *          i64  term, i64 time, i64 how far the wall clock is ahead, u8 1 = shared, as in {@link ClockCheckpoint}; else zeros
 * </pre>
 *
 * Readers ignore any further bytes in that frame.
 */
final class BackupFormat {
    static final long MAGIC = 0x52514241434B0001L;
    static final byte ORIGIN = 0;
    private static final int ORIGIN_BYTES = 4 * Long.BYTES + 2;

    private BackupFormat() {}

    static byte[] encodeHeader(BackupOrigin origin) {
        ClockCheckpoint clock = origin.clock();
        ByteBuffer payload = ByteBuffer.allocate(ORIGIN_BYTES).putLong(origin.millis());
        if (clock != null) {
            payload.put((byte) 1).putLong(clock.term()).putLong(clock.time()).putLong(clock.wallAhead());
            payload.put((byte) (clock.shared() ? 1 : 0));
        }
        byte[] frame = TransferFormat.frame(ORIGIN, payload.array());
        return ByteBuffer.allocate(Long.BYTES + frame.length)
                .putLong(MAGIC)
                .put(frame)
                .array();
    }

    /**
     * Decodes the payload of the origin frame.
     *
     * @throws BufferUnderflowException if the payload is too short
     */
    static BackupOrigin decodeOrigin(byte[] payload) {
        ByteBuffer in = ByteBuffer.wrap(payload);
        long millis = in.getLong();
        boolean known = in.get() == 1;
        ClockCheckpoint clock = new ClockCheckpoint(in.getLong(), in.getLong(), in.getLong(), in.get() == 1);
        return new BackupOrigin(millis, known ? clock : null);
    }
}
