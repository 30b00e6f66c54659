package io.raftqueue.internal.base.wire;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Bytes with random access, which need not be in memory. Callers keep their positions within {@link #length()}. */
public interface ByteSource {
    /** The bytes at {@code from <= position < to}. */
    record Range(int from, int to) {}

    int length();

    /** Returns a copy of the bytes at {@code from <= position < to}. */
    byte[] bytes(int from, int to);

    /** Returns the big-endian int at the position. */
    int intAt(int at);

    static ByteSource of(byte[] bytes) {
        return new ByteSource() {
            @Override
            public int length() {
                return bytes.length;
            }

            @Override
            public byte[] bytes(int from, int to) {
                return Arrays.copyOfRange(bytes, from, to);
            }

            @Override
            public int intAt(int at) {
                return ByteBuffer.wrap(bytes).getInt(at);
            }
        };
    }
}
