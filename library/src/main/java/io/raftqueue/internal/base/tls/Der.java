package io.raftqueue.internal.base.tls;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/** Reads and writes values in DER, the format within a PEM block: tag, length, contents. */
public final class Der {
    public static final int INTEGER = 0x02;
    public static final int OCTETS = 0x04;
    public static final int SEQUENCE = 0x30;

    private final ByteBuffer in;

    public Der(byte[] bytes) {
        in = ByteBuffer.wrap(bytes);
    }

    public boolean hasNext(int tag) {
        return in.hasRemaining() && (in.get(in.position()) & 0xff) == tag;
    }

    /** The contents of the next value, which must have this tag. */
    public byte[] next(int tag) {
        try {
            int found = in.get() & 0xff;
            int length = in.get() & 0xff;
            if (length > 0x80 && length <= 0x83) {
                int digits = length - 0x80;
                length = 0;
                for (int i = 0; i < digits; i++) {
                    length = (length << 8) | (in.get() & 0xff);
                }
            }
            if (found != tag || length > in.remaining()) {
                throw new IllegalArgumentException("its bytes are damaged");
            }
            byte[] contents = new byte[length];
            in.get(contents);
            return contents;
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("its bytes are truncated", e);
        }
    }

    /** Encodes one value from the concatenation of these parts. */
    public static byte[] value(int tag, byte[]... parts) {
        var contents = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            contents.writeBytes(part);
        }
        int length = contents.size();
        var all = new ByteArrayOutputStream(length + 6);
        all.write(tag);
        if (length >= 0x80) {
            int digits = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
            all.write(0x80 + digits);
            for (int i = digits - 1; i >= 0; i--) {
                all.write(length >> (8 * i));
            }
        } else {
            all.write(length);
        }
        all.writeBytes(contents.toByteArray());
        return all.toByteArray();
    }
}
