package io.raftqueue.internal.http;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Buffers a response body while it is built. Grows in chunks, because a growing array would be copied and need several
 * times its size. Memory is reserved before each allocation.
 */
public final class ResponseBuffer {
    public static final int CHUNK_BYTES = 64 << 10;

    private static final int INITIAL_BYTES = 512;

    private final LongConsumer reserve;
    private final List<byte[]> fullChunks = new ArrayList<>();
    private byte[] last = new byte[INITIAL_BYTES];
    private int size;

    /**
     * @param reserve called with the size of each allocation beforehand; may throw to reject it
     */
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
            int count = Math.min(bytes.length - from, last.length - size);
            System.arraycopy(bytes, from, last, size, count);
            size += count;
            from += count;
        }
    }

    public void write(String text) {
        write(text.getBytes(StandardCharsets.UTF_8));
    }

    private void grow() {
        if (last.length < CHUNK_BYTES) {
            reserve.accept(last.length);
            last = Arrays.copyOf(last, 2 * last.length);
        } else {
            reserve.accept(CHUNK_BYTES);
            fullChunks.add(last);
            last = new byte[CHUNK_BYTES];
            size = 0;
        }
    }

    /** Returns the contents. Do not write after this call. */
    public List<byte[]> chunks() {
        var chunks = new ArrayList<>(fullChunks);
        chunks.add(Arrays.copyOf(last, size));
        return chunks;
    }
}
