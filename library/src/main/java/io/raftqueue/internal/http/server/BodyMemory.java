package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.ShareFactor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the total memory of large bodies. Small ones are charged to the {@link ConnectionMemory} instead, so large ones
 * cannot starve them. A single large body is always admitted, even if it exceeds the limit or the
 * heap is full: otherwise the messages that fill the heap could never be received.
 */
final class BodyMemory {
    /** The maximum size of a small body, in bytes. */
    static final int SMALL = 64 << 10;

    /** Stalled transfers must leave some of the budget to the calls of other clients. */
    private static final ShareFactor OF_BUDGET = new ShareFactor(4);

    private final long limit;
    private final HeapShare heap;
    private final AtomicLong used = new AtomicLong();
    private final AtomicBoolean refused = new AtomicBoolean();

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
        if (delta > 0
                && !alone
                && (total > limit
                        || !OF_BUDGET.allows(heap.used(), delta, heap.budget().free()))) {
            used.addAndGet(-delta);
            refused.set(true);
            return false;
        }
        heap.add(delta);
        return true;
    }

    /** Returns whether a body was refused since the last call, in which case stalled transfers must give way. */
    boolean takeShortage() {
        return refused.getAndSet(false);
    }

    private static long counted(int capacity) {
        return capacity <= SMALL ? 0 : capacity;
    }
}
