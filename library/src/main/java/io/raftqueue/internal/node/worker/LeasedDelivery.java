package io.raftqueue.internal.node.worker;

import io.raftqueue.Delivery;
import io.raftqueue.Settlement;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A delivery, with the state that a worker needs to extend and settle it. Thread-safe.
 *
 * @param <T> the payload type
 */
public interface LeasedDelivery<T> extends Delivery<T>, HeldMessage {

    /**
     * An attempt to settle deliveries.
     *
     * @param done completes with the stale deliveries; fails if none was settled or the outcome is unknown
     */
    record Attempt<T>(Settlement settlement, CompletableFuture<List<LeasedDelivery<T>>> done) {}

    @Override
    boolean isCancelled();

    /** Runs a handler of only this message, and the report of its failure, in the trace of the message. */
    <R> R handleInTrace(Supplier<R> handler);

    /** Reports a failure in the trace of this message, also if its handler had a batch. Call it on the handler's thread. */
    void reportInTrace(Runnable report);

    /** The last attempt to settle it, unless that was an ack with sends. */
    @Nullable
    Attempt<T> lastAttempt();

    /** Records a nack or release by receipt for {@link #isReturned}, if one of the receipts is its own. */
    void onReturning(Collection<String> receipts);

    /**
     * Whether its handler has left the lease to the worker. One that has tried to settle or extend it, has taken its receipt or
     * has seen it expire may return only because it knows that another consumer has the message.
     */
    boolean isLeftToWorker();

    /** Records that its handler has succeeded after {@code maxRun}, so that the worker's ack also ends a later delivery. */
    void onLateSuccess();

    /** How long ago its handler last reported a new value as {@link #progress}, or {@code Long.MAX_VALUE} if never. */
    long nanosSinceProgressChanged();

    /** Whether a handler has thrown only because {@link #progress} or a shutdown told it to stop, which is no failure. */
    boolean isStoppedBy(Throwable failure);

    /**
     * Records that its handler is about to be interrupted at the drain timeout, and submits its latest progress. From now on
     * {@link #progress} throws. Never blocks.
     *
     * @param uncounted whether a nack by its handler becomes a release
     */
    void onDrainTimeout(boolean uncounted);
}
