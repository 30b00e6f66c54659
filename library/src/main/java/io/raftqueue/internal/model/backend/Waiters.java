package io.raftqueue.internal.model.backend;

import java.util.List;

/** One kind of consumers that wait for messages on a member: its own callers, or Java clients. See {@link EarlyLeases}. */
public interface Waiters {
    /** Whether a consumer waits for this queue and has no fetch in flight. Called for every send, so it takes no lock. */
    boolean hasWaiter(String queue);

    /**
     * Submits, on this thread, the lease of the consumer that is next in each of these queues, unless it wants no lease. The
     * leases follow the sends. Called without the locks of the consumers, and must not block.
     */
    void leaseEarly(List<Incoming> incoming);
}
