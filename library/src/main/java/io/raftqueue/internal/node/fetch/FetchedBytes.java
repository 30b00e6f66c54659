package io.raftqueue.internal.node.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.heap.HeapShare;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Limits the memory of one node for taken messages that have not reached their callers yet. Memory is reserved before a
 * take, because callers may be slow: messages without memory stay in their queue.
 */
public final class FetchedBytes {
    private final long limit;
    private final HeapShare heap;

    @GuardedBy("this")
    private final Set<WaitingCallers> refused = new LinkedHashSet<>();

    @GuardedBy("this")
    private long used;

    public FetchedBytes(long limit, HeapShare heap) {
        this.limit = limit;
        this.heap = heap;
    }

    /**
     * Reserves up to {@code most}, but leaves half of what is free to others, if {@code least} allows it. When nothing
     * is in use, {@code least} is always granted.
     *
     * @return 0 if there is too little: {@code callers} are told when there may be more
     */
    synchronized long reserve(long least, long most, WaitingCallers callers) {
        long free = Math.min(limit - used, heap.budget().free());
        if (free < least && used > 0) {
            refused.add(callers);
            return 0;
        }
        long reserved = Math.min(most, Math.max(least, free / 2));
        used += reserved;
        heap.add(reserved);
        return reserved;
    }

    /** Counts messages that are in memory already. */
    synchronized void add(long bytes) {
        used += bytes;
        heap.add(bytes);
    }

    /** Call this outside the locks of {@link WaitingCallers}, because it serves those that were refused. */
    void release(long bytes) {
        List<WaitingCallers> again;
        synchronized (this) {
            used -= bytes;
            heap.add(-bytes);
            if (refused.isEmpty()) {
                return;
            }
            again = List.copyOf(refused);
            refused.clear();
        }
        again.forEach(WaitingCallers::next);
    }

    synchronized long used() {
        return used;
    }
}
