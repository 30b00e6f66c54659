package io.raftqueue.internal.node.worker;

import io.raftqueue.Deliveries;
import io.raftqueue.QueueSettings;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A queue, as a worker uses it. Only {@link #awaitReturns} blocks. Each method accepts only deliveries that this
 * source leased.
 *
 * @param <T> the payload type
 */
public interface WorkSource<T> {

    /** The name of the queue. */
    String name();

    /** The settings of the queue, from local state. */
    QueueSettings settings();

    /** The delivery limit of the queue, from local state, or -1 if it is not known yet. */
    int maxDeliveries();

    /** Whether the queue has a rate limit or a limit on leases, from local state. */
    boolean limitsDeliveries();

    /** Whether a lease would return messages now, according to local state. */
    boolean hasReadyMessages();

    /**
     * Leases up to {@code max} messages, each a {@link LeasedDelivery}. Cancelling the future returns them to the
     * queue. It may complete on the backend's threads.
     *
     * @param runLength if the queue is pipelined, the maximum number of messages of one group
     * @param sequential if the queue is pipelined, whether messages without a group form a run too
     * @param followsAcks whether to try at once although no message is ready, because acks in flight will unblock some
     */
    CompletableFuture<Deliveries<T>> lease(
            int max, long waitNanos, int runLength, boolean sequential, boolean followsAcks);

    /** Whether the queue is not pipelined, and has a backlog that runs would deliver, according to local state. */
    boolean hasBacklogForRuns(boolean sequential);

    /** Like {@link #lease}, without runs. The response may take any time, as large messages on a slow link do. */
    CompletableFuture<Deliveries<T>> leaseWithoutTimeout(int max, long waitNanos);

    /** Waits up to {@code nanos} until the messages of cancelled leases are back in the queue. Ignores interrupts. */
    void awaitReturns(long nanos);

    /** Wraps deliveries for a handler that gets them in one call. */
    Deliveries<T> asBatch(List<LeasedDelivery<T>> deliveries);

    /** Settles deliveries with the same {@link LeasedDelivery#queueUid} in one step. Completes with the stale ones. */
    CompletableFuture<List<LeasedDelivery<T>>> settle(List<LeasedDelivery<T>> deliveries, Settlement settlement);

    /** See {@link io.raftqueue.internal.model.backend.QueueBackend#joinAcks}. */
    void joinAcks(Runnable submissions);

    /** Extends leases. Before the future completes, each delivery has its new deadline or has ended. */
    CompletableFuture<Void> extend(List<LeasedDelivery<T>> deliveries, long leaseNanos);

    /** Whether a settlement that another thread submits now could overtake a command of the current thread. */
    boolean hasPendingCallsOnThisThread();

    /** The exception for a stale delivery of this message. */
    StaleDeliveryException stale(long id);
}
