package io.raftqueue.internal.heap;

import java.util.concurrent.atomic.AtomicLong;

/**
 * What all nodes and HTTP servers of this JVM may use of its heap together: three quarters. The rest is for the JVM and
 * for the buffers that {@link MemoryLimits} lists outside the budget. Thread-safe.
 */
public final class HeapBudget {
    private static final HeapBudget OF_THIS_PROCESS =
            new HeapBudget(MemoryLimits.ofThisProcess().heap());

    private final MemoryLimits limits;
    private final AtomicLong used = new AtomicLong();

    /** @param heap its maximum size in bytes */
    public HeapBudget(long heap) {
        this.limits = new MemoryLimits(heap);
    }

    public static HeapBudget ofThisProcess() {
        return OF_THIS_PROCESS;
    }

    /** The maximum size of the heap, in bytes. */
    public long heap() {
        return limits.heap();
    }

    public MemoryLimits limits() {
        return limits;
    }

    /** How many bytes may still be used. Negative if there are too many already. */
    public long free() {
        return limits.budget() - used.get();
    }

    /** A part of the budget for one user. */
    public HeapShare share() {
        return new HeapShare(this);
    }

    void add(long bytes) {
        used.addAndGet(bytes);
    }
}
