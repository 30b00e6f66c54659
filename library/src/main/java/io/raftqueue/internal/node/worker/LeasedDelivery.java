package io.raftqueue.internal.node.worker;

import io.raftqueue.Delivery;
import io.raftqueue.QueueSettings;
import io.raftqueue.Settlement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A delivery, with the state that a worker needs to extend and settle it. Thread-safe.
 *
 * @param <T> the payload type
 */
public interface LeasedDelivery<T> extends Delivery<T> {

    /**
     * An attempt to settle deliveries.
     *
     * @param done completes with the stale deliveries; fails if none was settled or the outcome is unknown
     */
    record Attempt<T>(Settlement settlement, CompletableFuture<List<LeasedDelivery<T>>> done) {}

    /** The size of its payload in bytes. */
    int size();

    /** Distinguishes its queue from earlier ones of the same name. */
    long queueUid();

    /** The full length of its lease. */
    long leaseNanos();

    /** Whether a settlement was submitted for it. */
    boolean isSettled();

    /** Whether this delivery is known to be settled or stale, so that further commands have no effect. */
    boolean hasEnded();

    /** The last attempt to settle it, unless that was an ack with sends. */
    @Nullable
    Attempt<T> lastAttempt();

    /** Whether its message becomes a dead letter if this delivery fails. */
    default boolean isLastAttempt(QueueSettings settings) {
        return settings.maxDeliveries() > 0 && deliveryCount() >= settings.maxDeliveries();
    }
}
