package io.raftqueue.internal.http.server;

import io.raftqueue.internal.heap.HeapShare;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the total memory of all request bodies. Small bodies are always admitted, so large ones cannot starve them;
 * the connection limit bounds them. A single large body is also always admitted, even if it exceeds the limit or the
 * heap is full: otherwise the messages that fill the heap could never be received.
 */
final class BodyMemory {
    /** The maximum size of a small body, in bytes. */
    static final int SMALL = 64 << 10;

    private final long limit;
    private final HeapShare heap;
    private final AtomicLong used = new AtomicLong();

    BodyMemory(long limit, HeapShare heap) {
        this.limit = limit;
        this.heap = heap;
    }

    /**
     * Reserves memory for a body to grow from {@code before} to {@code after} bytes; returns false if there is none.
     * Shrinking always succeeds.
     */
    boolean reserve(int before, int after) {
        long delta = counted(after) - counted(before);
        if (delta == 0) {
            return true;
        }
        long total = used.addAndGet(delta);
        boolean alone = total <= counted(after);
        if (delta < 0 || alone) {
            heap.add(delta);
        } else if (total > limit || !heap.tryReserve(delta)) {
            used.addAndGet(-delta);
            return false;
        }
        return true;
    }

    private static long counted(int capacity) {
        return capacity <= SMALL ? 0 : capacity;
    }
}
