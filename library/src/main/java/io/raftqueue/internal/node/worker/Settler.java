package io.raftqueue.internal.node.worker;

import io.raftqueue.ClosedException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Settlement;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.text.Causes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Settles a worker's messages, retrying transient failures. Retries are safe, and still succeed after the lease has
 * expired, until the message is redelivered.
 *
 * @param <T> the payload type
 */
final class Settler<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Settler.class);
    private static final long RETRY_DELAY_MILLIS = 200;

    private final HandlingWorker<T> worker;
    private final ScheduledExecutorService timer;

    Settler(HandlingWorker<T> worker, ScheduledExecutorService timer) {
        this.worker = worker;
        this.timer = timer;
    }

    /**
     * Called when the handler has returned. Atomically settles the messages that it did not settle, and awaits its own
     * settlements, which may still be in flight.
     *
     * @param abandoned whether the handler was interrupted and abandoned, in which case its unsettled messages are left
     *     to be redelivered
     */
    void settle(HandlerRun<T> run, Settlement outcome, boolean abandoned) {
        boolean returned = outcome.kind() == Settlement.Kind.ACK;
        List<LeasedDelivery<T>> messages = run.messages();
        List<LeasedDelivery<T>> unsettled = new ArrayList<>(messages.size());
        Map<LeasedDelivery.Attempt<T>, List<LeasedDelivery<T>>> byAttempt = new LinkedHashMap<>();
        int skipped = 0;
        for (LeasedDelivery<T> delivery : messages) {
            LeasedDelivery.Attempt<T> lastAttempt = delivery.lastAttempt();
            if (lastAttempt != null) {
                byAttempt
                        .computeIfAbsent(lastAttempt, none -> new ArrayList<>())
                        .add(delivery);
            } else if (abandoned || delivery.isSettled()) {
                skipped++;
            } else {
                unsettled.add(delivery);
            }
        }
        byAttempt.forEach((lastAttempt, group) ->
                await(run, group, lastAttempt.done(), returned || abandoned ? lastAttempt.settlement() : outcome));
        if (!unsettled.isEmpty()) {
            settle(run, unsettled, outcome);
        }
        if (skipped > 0) {
            worker.onSettled(run, skipped);
        }
    }

    /**
     * @param batch deliveries with the same queue uid
     */
    void settle(HandlerRun<T> run, List<LeasedDelivery<T>> batch, Settlement settlement) {
        await(run, batch, Calls.start(() -> worker.queue.settle(batch, settlement)), settlement);
    }

    /**
     * @param settlement the settlement to retry with if {@code attempt} fails
     */
    private void await(
            HandlerRun<T> run,
            List<LeasedDelivery<T>> batch,
            CompletableFuture<List<LeasedDelivery<T>>> attempt,
            Settlement settlement) {
        Calls.whenDone(attempt, (stale, failure) -> {
            Throwable cause = failure == null ? null : Causes.unwrap(failure);
            boolean retryable = cause instanceof RaftQueueException e
                    ? e.retry() != RaftQueueException.Retry.USELESS && !isFatal(cause)
                    : cause instanceof VirtualMachineError; // such as a transient OutOfMemoryError
            if (retryable && !run.isAbandoned()) {
                var unused =
                        timer.schedule(() -> settle(run, batch, settlement), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
                return;
            }
            if (cause != null) {
                LOG.warn("{} could not be settled: it will be redelivered when its lease expires", run, cause);
            } else if (stale != null) {
                stale.stream().filter(batch::contains).forEach(delivery -> logStale(delivery, settlement));
            }
            worker.onSettled(run, batch.size());
        });
    }

    private void logStale(LeasedDelivery<T> message, Settlement settlement) {
        if (settlement.kind() == Settlement.Kind.ACK) {
            String reason = worker.queue.stale(message.id()).getMessage();
            LOG.warn("{} was handled, and may be handled again: {}", message, reason);
        } else {
            LOG.debug("{} was already settled or redelivered", message);
        }
    }

    /** Returns whether the node serves no more requests after this failure. */
    static boolean isFatal(Throwable failure) {
        return failure instanceof ClosedException || failure instanceof NodeFailedException;
    }
}
