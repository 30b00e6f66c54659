package io.raftqueue.internal.engine.log;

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

    /** The polynomial of CRC-32C, with the coefficient of x^0 in the highest bit. */
    private static final int POLYNOMIAL = 0x82F63B78;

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

    /**
     * Stores the checksum of the head, the state and the tail in the tail's last four bytes, without reading the state.
     *
     * @param headFrom the first byte of the head that counts
     */
    void seal(byte[] head, int headFrom, StateInFile state, byte[] tail) {
        int end = tail.length - Integer.BYTES;
        int upToTail = concat(of(head, headFrom, head.length - headFrom), state.crc(), state.size());
        ByteBuffer.wrap(tail).putInt(end, concat(upToTail, plain(tail, 0, end), end));
    }

    /** Returns the CRC32C of the bytes alone. {@link #UNSALTED} differs: it puts zeros before them. */
    static int plain(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }

    /**
     * Returns the CRC-32C of two byte sequences in a row, from their separate ones. A CRC is the remainder of a
     * polynomial division, so appending n bytes multiplies it by x^(8n) and adds theirs.
     *
     * @param second must be unsalted
     */
    static int concat(int first, int second, int secondBytes) {
        int shifted = first;
        int power = 1 << (31 - 8); // x^8
        for (int n = secondBytes; n != 0; n >>>= 1) {
            shifted = (n & 1) == 0 ? shifted : multiply(shifted, power);
            power = multiply(power, power);
        }
        return shifted ^ second;
    }

    private static int multiply(int a, int b) {
        int product = 0;
        int term = b;
        for (int bits = a; bits != 0; bits <<= 1) {
            product = bits < 0 ? (product ^ term) : product;
            term = (term >>> 1) ^ ((term & 1) == 0 ? 0 : POLYNOMIAL);
        }
        return product;
    }

    /** Returns the bit of the last so many bytes that changes their CRC-32C by this difference, or -1. A CRC is linear, so the content does not matter. */
    static int flippedBit(int difference, int length) {
        int effect = 1;
        for (int bit = length * Byte.SIZE - 1; bit >= 0; bit--) {
            effect = (effect >>> 1) ^ ((effect & 1) * POLYNOMIAL);
            if (effect == difference) {
                return bit;
            }
        }
        return -1;
    }

    /** Starts an incremental checksum. */
    CRC32C start() {
        CRC32C crc = new CRC32C();
        crc.update(salt, 0, salt.length);
        return crc;
    }
}
