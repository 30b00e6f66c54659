package io.raftqueue.internal.spi;

import io.raftqueue.RaftQueue;
import java.time.Duration;

/** What the {@code work} command needs from the workers of a client. */
public interface WorkerControl {
    /** Returns the control for a queue of this library's client or node. */
    static WorkerControl of(RaftQueue<?> queue) {
        return (WorkerControl) queue.node();
    }

    /** Returns a view of the queue whose workers lease for this duration instead of the queue's. */
    <T> RaftQueue<T> withWorkerLease(RaftQueue<T> queue, Duration lease);

    /**
     * Makes a client wait for a message first and lease it then, at the cost of a round trip. Otherwise an idle worker
     * always has a lease request pending, so {@link #isFetching} is always true.
     */
    void disableLeaseOnArrival();

    /** Whether messages of this queue may be on their way to the callers, or back. Never blocks. */
    boolean isFetching(String queue);
}
