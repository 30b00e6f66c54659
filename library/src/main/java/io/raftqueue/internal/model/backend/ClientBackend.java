package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.base.heap.LargeBatches;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.Result;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A backend that is served by remote servers, and so learns only what it asks them for. */
public interface ClientBackend extends QueueBackend {
    /** From this round-trip time on, a message would notice that no request is waiting at the server. */
    long DISTANT_NANOS = 2_000_000;

    /**
     * Registers interest in an empty queue, so that new messages are reported through {@link #onArrival}. Never blocks.
     *
     * @param leases whether the waiting callers want to lease the messages
     */
    void watchQueue(String queue, boolean leases);

    /**
     * Applies a lease as soon as its queue has messages, which saves the round trip between the signal of
     * {@link #watchQueue} and the lease. The result has no messages if none arrived in time. Cancelling the future ends
     * the wait. Never blocks.
     *
     * @param maxWaitNanos the longest that the caller can wait; the backend may wait less
     * @param onLeased called before the result, with a time that is not later than the start of the lease
     * @param late see {@link #submit(Command, long, Consumer)}
     * @return null if that is not possible now; call {@link #watchQueue} instead
     */
    @Nullable
    CompletableFuture<Result> leaseOnArrival(
            Lease lease, long maxWaitNanos, LongConsumer onLeased, Consumer<@Nullable Result> late);

    /** Ends all waits of {@link #leaseOnArrival} and {@link #watchQueue} soon, with whatever they have leased. Never blocks. */
    void endWaits();

    /** Whether a round trip takes at least {@link #DISTANT_NANOS}. */
    boolean isDistant();

    /** Fails with NotAllowedException unless this client may receive from the queue. Changes nothing, and never blocks. */
    CompletableFuture<Void> checkMayReceive(String queue, long deadlineNanos);

    /** Whether a server has reported the {@link #formatLevel}. Until then it is the lowest that clients work with. */
    boolean knowsFormatLevel();

    /** Registers a listener for fetches from a queue that a server rejects. */
    void onRejection(BiConsumer<String, Supplier<RuntimeException>> listener);

    @Override
    default LargeBatches largeBatches() {
        return heap().clientBatches();
    }

    @Override
    default boolean storesBatches() {
        return false;
    }

    /** Servers withhold the secret from a client that may not receive. */
    @Override
    default boolean mayLackSecret() {
        return secret() == 0;
    }

    @Override
    default boolean prefetchesBodies() {
        return true;
    }
}
