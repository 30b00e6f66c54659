package io.raftqueue.internal.base.heap;

import java.util.concurrent.atomic.AtomicLong;

/** One component's usage of a {@link HeapBudget}. Thread-safe. */
public final class HeapShare implements AutoCloseable {
    private static final int NEARLY_IDLE_DIVISOR = 64;

    private final HeapBudget budget;
    private final AtomicLong used = new AtomicLong();
    private volatile boolean closed;

    HeapShare(HeapBudget budget) {
        this.budget = budget;
    }

    public HeapBudget budget() {
        return budget;
    }

    /** The bytes of this share. */
    public long used() {
        return used.get();
    }

    /**
     * Reserves bytes if the budget allows it.
     *
     * @return false if nothing was reserved
     */
    public boolean tryReserve(long bytes) {
        add(bytes);
        long free = budget.free();
        // A single request may exceed the remaining budget if little else is in flight.
        boolean nearlyIdle = used.get() - bytes <= budget.heap() / NEARLY_IDLE_DIVISOR;
        if (free >= 0 || (nearlyIdle && free + bytes >= 0)) {
            return true;
        }
        add(-bytes);
        return false;
    }

    /** Accounts for bytes that are already in use, regardless of the budget. A negative number releases bytes. */
    public void add(long bytes) {
        if (!closed) {
            used.addAndGet(bytes);
            budget.add(bytes);
            if (closed) { // closed concurrently, so nothing else would release these
                releaseAll();
            }
        }
    }

    private void releaseAll() {
        budget.add(-used.getAndSet(0));
    }

    /** Releases the whole share. Later additions are ignored. */
    @Override
    public void close() {
        closed = true;
        releaseAll();
    }
}
