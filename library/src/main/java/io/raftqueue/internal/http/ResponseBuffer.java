package io.raftqueue.internal.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * The body of an answer while it is written. It grows by pieces, because a growing array would be copied and need
 * several times its size. Each piece is reserved before it is allocated.
 */
public final class ResponseBuffer {
    public static final int PIECE = 64 << 10;

    private static final int FIRST = 512;

    private final LongConsumer reserve;
    private final List<byte[]> full = new ArrayList<>();
    private byte[] last = new byte[FIRST];
    private int size;

    /** @param reserve is told the size of each allocation beforehand, and may throw to refuse it */
    public ResponseBuffer(LongConsumer reserve) {
        this.reserve = reserve;
    }

    public void write(int b) {
        if (size == last.length) {
            grow();
        }
        last[size++] = (byte) b;
    }

    public void write(byte[] bytes) {
        int from = 0;
        while (from < bytes.length) {
            if (size == last.length) {
                grow();
            }
            int some = Math.min(bytes.length - from, last.length - size);
            System.arraycopy(bytes, from, last, size, some);
            size += some;
            from += some;
        }
    }

    public void write(String text) {
        write(text.getBytes(StandardCharsets.UTF_8));
    }

    private void grow() {
        if (last.length < PIECE) {
            reserve.accept(last.length);
            last = Arrays.copyOf(last, 2 * last.length);
        } else {
            reserve.accept(PIECE);
            full.add(last);
            last = new byte[PIECE];
            size = 0;
        }
    }

    /** All bytes. Write nothing after this call. */
    public List<byte[]> pieces() {
        var pieces = new ArrayList<>(full);
        pieces.add(Arrays.copyOf(last, size));
        return pieces;
    }
}
