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
        long more = counted(after) - counted(before);
        if (more == 0) {
            return true;
        }
        long all = used.addAndGet(more);
        boolean alone = all <= counted(after);
        if (more < 0 || alone) {
            heap.add(more);
        } else if (all > limit || !heap.take(more)) {
            used.addAndGet(-more);
            return false;
        }
        return true;
    }

    private static long counted(int room) {
        return room <= SMALL ? 0 : room;
    }
}
