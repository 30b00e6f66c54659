package io.raftqueue.internal.http.server;

import io.raftqueue.internal.heap.HeapShare;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the memory of all request bodies together. Small bodies are always allowed, so large ones cannot block them;
 * the number of connections bounds them. A single large body is always allowed too, even if it is over the limit or the
 * heap is full: otherwise nobody could receive what fills it.
 */
final class BodyMemory {
    /** Largest size of a small body, in bytes. */
    static final int SMALL = 64 << 10;

    private final long limit;
    private final HeapShare heap;
    private final AtomicLong used = new AtomicLong();

    BodyMemory(long limit, HeapShare heap) {
        this.limit = limit;
        this.heap = heap;
    }

    /** Whether a body may grow from {@code before} to {@code after} bytes. It may always shrink. */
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
