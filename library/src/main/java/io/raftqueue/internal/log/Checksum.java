package io.raftqueue.internal.log;

import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * A CRC-32C salted with the directory's incarnation, so that a foreign record or a message body cannot pass as a
 * record.
 */
final class Checksum {
    /** For data that is read without an incarnation. */
    static final Checksum UNSALTED = new Checksum(new UUID(0, 0));

    private final byte[] salt;

    Checksum(UUID incarnation) {
        salt = ByteBuffer.allocate(16)
                .putLong(incarnation.getMostSignificantBits())
                .putLong(incarnation.getLeastSignificantBits())
                .array();
    }

    int of(byte[] bytes, int offset, int length) {
        CRC32C crc = start();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }

    int of(byte[] head, int headLength, byte[] body) {
        CRC32C crc = start();
        crc.update(head, 0, headLength);
        crc.update(body, 0, body.length);
        return (int) crc.getValue();
    }

    /** Starts an incremental checksum. */
    CRC32C start() {
        CRC32C crc = new CRC32C();
        crc.update(salt, 0, salt.length);
        return crc;
    }
}
