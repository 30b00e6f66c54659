package io.raftqueue.internal.node.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.heap.HeapShare;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Limits the memory that a node uses for fetched messages that have not yet reached their callers. Memory is reserved
 * before each fetch, so slow callers cause backpressure and the messages stay in their queue.
 */
public final class FetchedBytes {
    private final long limit;
    private final HeapShare heap;

    @GuardedBy("this")
    private final Set<WaitingCallers> waiters = new LinkedHashSet<>();

    @GuardedBy("this")
    private long used;

    public FetchedBytes(long limit, HeapShare heap) {
        this.limit = limit;
        this.heap = heap;
    }

    /**
     * Reserves between {@code min} and {@code max} bytes, leaving half of the free memory to others if possible. If
     * nothing is in use, {@code min} is always granted.
     *
     * @return the reserved bytes, or 0 if too little is free; {@code callers} is then notified when memory is released
     */
    synchronized long reserve(long min, long max, WaitingCallers callers) {
        long free = Math.min(limit - used, heap.budget().free());
        if (free < min && used > 0) {
            waiters.add(callers);
            return 0;
        }
        long reserved = Math.min(max, Math.max(min, free / 2));
        used += reserved;
        heap.add(reserved);
        return reserved;
    }

    synchronized boolean isExhausted() {
        return used >= limit;
    }

    /** Accounts for messages that are already in memory. */
    synchronized void add(long bytes) {
        used += bytes;
        heap.add(bytes);
    }

    /** Must be called outside the locks of {@link WaitingCallers}, because it resumes those that were denied memory. */
    void release(long bytes) {
        List<WaitingCallers> toResume;
        synchronized (this) {
            long released = Math.min(bytes, used); // it may have been reserved before a reset
            used -= released;
            heap.add(-released);
            if (waiters.isEmpty()) {
                return;
            }
            toResume = List.copyOf(waiters);
            waiters.clear();
        }
        toResume.forEach(WaitingCallers::reevaluate);
    }

    /** Forgets all reservations, because their owners were discarded. */
    synchronized void reset() {
        heap.add(-used);
        used = 0;
        waiters.clear();
    }

    synchronized long used() {
        return used;
    }
}
