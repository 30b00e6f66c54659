package io.raftqueue.internal.base.heap;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The heap budget shared by all nodes and HTTP servers in this JVM: three quarters of the heap. The rest is for the JVM
 * and for the buffers that {@link MemoryLimits} lists outside the budget. Thread-safe.
 */
public final class HeapBudget {
    private static final HeapBudget OF_THIS_PROCESS =
            new HeapBudget(MemoryLimits.ofThisProcess().heap(), RetainedHeap::bytes, System::gc);

    /** G1 plans to stay below this share, and other collectors exceed it only after a full collection. */
    private static final int SHORT_PERCENT = 85;

    private final MemoryLimits limits;
    private final LongSupplier retained;
    private final Runnable collector;
    private final @Nullable HeapBudget whole;
    private final LargeBatches largeBatches;
    private final LargeBatches clientBatches;
    private final AtomicLong used = new AtomicLong();

    /**
     * @param heap the maximum heap size in bytes
     */
    public HeapBudget(long heap) {
        this(heap, () -> 0, () -> {});
    }

    /**
     * @param heap the maximum heap size in bytes
     * @param retained measures the bytes that survive garbage collection, including those of the application
     * @param collector requests a full garbage collection
     */
    public HeapBudget(long heap, LongSupplier retained, Runnable collector) {
        this(heap, retained, collector, null);
    }

    private HeapBudget(long heap, LongSupplier retained, Runnable collector, @Nullable HeapBudget whole) {
        this.collector = collector;
        this.limits = new MemoryLimits(heap);
        this.retained = retained;
        this.whole = whole;
        this.largeBatches = whole == null ? new LargeBatches(limits) : whole.largeBatches;
        this.clientBatches = whole == null ? new LargeBatches(limits) : whole.clientBatches;
    }

    /** Returns a part of this budget for one node, which then behaves as if the heap had at most this size. */
    public HeapBudget limitedTo(long heap) {
        return new HeapBudget(Math.min(heap, heap()), retained, collector, this);
    }

    /** Whether the JVM's heap is nearly full after garbage collection, which the application may be the cause of. */
    public boolean isHeapShort() {
        return whole != null ? whole.isHeapShort() : retained.getAsLong() > heap() / 100 * SHORT_PERCENT;
    }

    /** Brings {@link #isHeapShort} up to date. It may pause the whole JVM. */
    public void collectGarbage() {
        collector.run();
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
        return Math.min(limits.budget() - used.get(), whole == null ? Long.MAX_VALUE : whole.free());
    }

    /** The large batches of nodes and their servers. */
    public LargeBatches largeBatches() {
        return largeBatches;
    }

    /** Those of clients are counted apart, or a batch would keep itself out of a server in the same JVM. */
    public LargeBatches clientBatches() {
        return clientBatches;
    }

    /** Creates a share of the budget for one component. */
    public HeapShare share() {
        return new HeapShare(this);
    }

    void add(long bytes) {
        used.addAndGet(bytes);
        if (whole != null) {
            whole.add(bytes);
        }
    }
}
