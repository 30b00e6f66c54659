package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.ShareFactor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap account of one server's connections, with their requests, waits and small bodies. They may hold twice what they
 * leave of the budget, so their limit falls as the state grows: a client can come back, but an accepted message must stay.
 * Long polls have a limit of their own within it, and never take the room of other requests. Thread-safe.
 */
final class ConnectionMemory {
    private static final ShareFactor OF_BUDGET = new ShareFactor(2);

    /** The slots of one connection in hash tables and timer queues, such as those of the JDK's selectors. */
    private static final long TABLE_BYTES = 80;

    /** The tables of fewer connections are negligible. */
    private static final int TABLE_STEP = 1_024;

    private final HeapShare heap;
    private final HeapShare tables;
    private final AtomicLong ofWaits = new AtomicLong();
    private final AtomicLong ofEvicted = new AtomicLong();

    ConnectionMemory(HeapBudget budget) {
        this.heap = budget.share();
        this.tables = budget.share();
    }

    /** Charges the tables for the most connections that were ever open, because they never shrink. */
    synchronized void onOpened(int connections) {
        tables.add(Math.max(0, TABLE_BYTES * (connections - connections % TABLE_STEP) - tables.used()));
    }

    /** Accounts for bytes that are in use. A negative number releases bytes. */
    void add(long bytes) {
        heap.add(bytes);
    }

    /** Marks bytes that were added as held by long polls, or with a negative number as no longer held by them. */
    void assignToWaits(long bytes) {
        ofWaits.addAndGet(bytes);
    }

    /** Marks bytes that were added as held by evicted connections, or with a negative number as no longer held by them. */
    void assignToEvicted(long bytes) {
        ofEvicted.addAndGet(bytes);
    }

    long used() {
        return heap.used();
    }

    long usedByWaits() {
        return ofWaits.get();
    }

    long usedByOthers() {
        return used() - usedByWaits();
    }

    /** Returns what remains of {@link #usedByOthers} once the evicted connections are closed. */
    long keptByOthers() {
        return usedByOthers() - ofEvicted.get();
    }

    long limitOfWaits() {
        return limit() / 8 * 7;
    }

    long limitOfOthers() {
        long limit = limit();
        return Math.max(guaranteed(), Math.max(limit / 8, limit - usedByWaits()));
    }

    private long limit() {
        return Math.max(guaranteed(), OF_BUDGET.room(0, used() + heap.budget().free()));
    }

    private long guaranteed() {
        return heap.budget().limits().connectionsInFullHeap();
    }

    void close() {
        heap.close();
        tables.close();
    }
}
