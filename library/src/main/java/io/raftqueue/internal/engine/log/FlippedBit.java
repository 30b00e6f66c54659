package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Corrects one flipped bit by a checksum. In rare cases other damage looks like one, with a chance that grows with the length. */
final class FlippedBit {
    /** Bounds the heap of a correction, and the chance that it mistakes other damage for a flipped bit. */
    private static final int MAX_CORRECTED_BYTES = 8 << 20;

    private FlippedBit() {}

    /** Corrects the first {@code length} bytes, whose checksum differs from the stored one in these bits. Returns whether it did. */
    static boolean correct(byte[] bytes, int length, int difference) {
        int bit = Checksum.flippedBit(difference, length);
        if (bit >= 0) {
            bytes[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
        }
        return bit >= 0;
    }

    /** In a dry run, replaces a summary or a snapshot in which one bit is flipped with the original. Returns whether it did. */
    static boolean correctFile(DiskDirectory dryRun, String name, Checksum checksum) throws IOException {
        byte[] bytes;
        try (DiskFile file = dryRun.open(name)) {
            if (file.size() < Integer.BYTES || file.size() > MAX_CORRECTED_BYTES) {
                return false;
            }
            bytes = Rereads.confirmed(file, 0, (int) file.size()).array();
        }
        int length = bytes.length - Integer.BYTES;
        int difference = ByteBuffer.wrap(bytes).getInt(length) ^ checksum.of(bytes, 0, length);
        if (Integer.bitCount(difference) == 1) { // the bit is in the checksum
            ByteBuffer.wrap(bytes).putInt(length, checksum.of(bytes, 0, length));
        } else if (!correct(bytes, length, difference)) {
            return false;
        }
        dryRun.delete(name);
        try (DiskFile file = dryRun.create(name)) {
            file.writeFully(ByteBuffer.wrap(bytes), 0);
        }
        return true;
    }
}
