package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;
import java.nio.ByteBuffer;

/**
 * The format of an entry in a segment, big-endian. There are no gaps between records:
 *
 * <pre>
 *  0  u8   version, 1; a zero here is the end of what was written
 *  1  u8   flags: 1 = internal (no-op, configuration)
 *  2  u16  how far the fsynced index was behind this entry when it was written; 65535 = not known
 *  4  i32  length n of the payload
 *  8  i64  index
 * 16  i64  term
 * 24  i64  cluster time, milliseconds
 * 32  u32  CRC-32C of the directory's incarnation, bytes 0 to 31 and the payload
 * 36  n    payload
 * </pre>
 *
 * The field at offset 2 is for recovery. A power loss can tear any records that were not fsynced. But if a later,
 * intact record shows that the invalid one was already fsynced, it is corruption.
 */
final class RecordFormat {
    static final int HEADER_BYTES = 36;
    static final byte VERSION = 1;
    static final int CHECKSUM_OFFSET = 32;
    static final int UNKNOWN_LAG = 0xFFFF;
    /** The maximum payload size. A larger length indicates corruption. */
    static final int MAX_PAYLOAD_BYTES = 256 << 20;

    private static final int INTERNAL = 1;

    private RecordFormat() {}

    static long sizeOf(Entry entry) {
        return HEADER_BYTES + (long) entry.payload().length;
    }

    /** Writes the header of the entry to {@code target} ({@value #HEADER_BYTES} bytes). */
    static void writeHeader(byte[] target, Entry entry, long durableIndex, Checksum checksum) {
        long durableLag = entry.index() - durableIndex;
        ByteBuffer header = ByteBuffer.wrap(target);
        header.put(VERSION)
                .put((byte) (entry.internal() ? INTERNAL : 0))
                .putShort((short) (durableLag >= 0 && durableLag < UNKNOWN_LAG ? durableLag : UNKNOWN_LAG))
                .putInt(entry.payload().length)
                .putLong(entry.index())
                .putLong(entry.term())
                .putLong(entry.time())
                .putInt(checksum.of(target, CHECKSUM_OFFSET, entry.payload()));
    }

    /** The fields of a header, not yet checked. */
    record Header(int version, int flags, int durableLag, int length, long index, long term, long time, int checksum) {
        static Header read(ByteBuffer b, int at) {
            return new Header(
                    b.get(at),
                    b.get(at + 1),
                    b.getShort(at + 2) & 0xFFFF,
                    b.getInt(at + 4),
                    b.getLong(at + 8),
                    b.getLong(at + 16),
                    b.getLong(at + 24),
                    b.getInt(at + CHECKSUM_OFFSET));
        }

        /** Whether this may be a record that fits into {@code remaining} bytes. */
        boolean isPlausible(long remaining) {
            return version == VERSION
                    && (flags & ~INTERNAL) == 0
                    && length >= 0
                    && length <= MAX_PAYLOAD_BYTES
                    && HEADER_BYTES + (long) length <= remaining
                    && index > 0
                    && term >= 0;
        }

        /** Returns the durable index at the time this record was written, or -1 if unknown. */
        long durableWhenWritten() {
            return durableLag == UNKNOWN_LAG ? -1 : index - durableLag;
        }

        Entry entry(byte[] payload) {
            return new Entry(index, term, (flags & INTERNAL) != 0, time, payload);
        }
    }
}
