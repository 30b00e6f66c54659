package io.raftqueue.internal.node.worker;

import io.raftqueue.Deliveries;
import io.raftqueue.QueueSettings;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A queue, as a worker uses it. No method blocks, and each accepts only deliveries that this source leased.
 *
 * @param <T> the payload type
 */
public interface WorkSource<T> {

    /** The name of the queue. */
    String name();

    /** The settings of the queue, from local state. */
    QueueSettings settings();

    /**
     * Leases up to {@code max} messages, each a {@link LeasedDelivery}. Cancelling the future returns them to the
     * queue.
     *
     * @param completionExecutor completes the future
     */
    CompletableFuture<Deliveries<T>> lease(int max, long waitNanos, Executor completionExecutor);

    /** Wraps deliveries for a handler that gets them in one call. */
    Deliveries<T> asBatch(List<LeasedDelivery<T>> deliveries);

    /** Settles deliveries with the same {@link LeasedDelivery#queueUid} in one step. Completes with the stale ones. */
    CompletableFuture<List<LeasedDelivery<T>>> settle(List<LeasedDelivery<T>> deliveries, Settlement settlement);

    /** Extends leases. A failure is only logged: the worker's next check tries again. */
    void extend(List<LeasedDelivery<T>> deliveries, long leaseNanos);

    /** The exception for a stale delivery of this message. */
    StaleDeliveryException stale(long id);
}
