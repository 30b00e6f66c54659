package io.raftqueue.internal.http.server;

import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.heap.HeapShare;
import io.raftqueue.internal.heap.ShareRule;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap account of one server's connections, with their requests, waits and small bodies. They may hold twice what they
 * leave of the budget, so their limit falls as the state grows: a client can come back, but an accepted message must stay.
 * Long polls have a limit of their own within it, and never take the room of other requests. Thread-safe.
 */
final class ConnectionMemory {
    private static final ShareRule OF_BUDGET = new ShareRule(2);

    private final HeapShare heap;
    private final AtomicLong ofWaits = new AtomicLong();
    private final AtomicLong ofEvicted = new AtomicLong();

    ConnectionMemory(HeapBudget budget) {
        this.heap = budget.share();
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
    }
}
