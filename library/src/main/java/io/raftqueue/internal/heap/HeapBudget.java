package io.raftqueue.internal.heap;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap budget shared by all nodes and HTTP servers in this JVM: three quarters of the heap. The rest is for the JVM
 * and for the buffers that {@link MemoryLimits} lists outside the budget. Thread-safe.
 */
public final class HeapBudget {
    private static final HeapBudget OF_THIS_PROCESS =
            new HeapBudget(MemoryLimits.ofThisProcess().heap());

    private final MemoryLimits limits;
    private final AtomicLong used = new AtomicLong();

    /**
     * @param heap the maximum heap size in bytes
     */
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

    /** Returns the remaining budget in bytes, which is negative if it is exceeded. */
    public long free() {
        return limits.budget() - used.get();
    }

    /** Creates a share of the budget for one component. */
    public HeapShare share() {
        return new HeapShare(this);
    }

    void add(long bytes) {
        used.addAndGet(bytes);
    }
}
