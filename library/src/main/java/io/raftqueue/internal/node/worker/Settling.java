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
final class Settling<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Settling.class);
    private static final long PAUSE_MILLIS = 200;

    private final HandlingWorker<T> worker;
    private final ScheduledExecutorService timer;

    Settling(HandlingWorker<T> worker, ScheduledExecutorService timer) {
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
    void settle(HandlerRun<T> run, Settlement outcome, boolean cutOff) {
        boolean returned = outcome.kind() == Settlement.Kind.ACK;
        List<LeasedDelivery<T>> open = new ArrayList<>(run.messages.size());
        Map<LeasedDelivery.Attempt<T>, List<LeasedDelivery<T>>> own = new LinkedHashMap<>();
        int over = 0;
        for (LeasedDelivery<T> each : run.messages) {
            LeasedDelivery.Attempt<T> ending = each.lastAttempt();
            if (ending != null) {
                own.computeIfAbsent(ending, none -> new ArrayList<>()).add(each);
            } else if (cutOff || each.isSettled()) {
                over++;
            } else {
                open.add(each);
            }
        }
        own.forEach((ending, those) -> await(run, those, ending.done(), returned || cutOff ? ending.how() : outcome));
        if (!open.isEmpty()) {
            settle(run, open, outcome);
        }
        if (over > 0) {
            worker.settled(run, over);
        }
    }

    /**
     * @param batch deliveries with the same queue uid
     */
    void settle(HandlerRun<T> run, List<LeasedDelivery<T>> together, Settlement how) {
        await(run, together, Calls.begin(() -> worker.queue.settle(together, how)), how);
    }

    /**
     * @param settlement the settlement to retry with if {@code attempt} fails
     */
    private void await(
            HandlerRun<T> run,
            List<LeasedDelivery<T>> together,
            CompletableFuture<List<LeasedDelivery<T>>> attempt,
            Settlement how) {
        Calls.whenDone(attempt, (stale, failure) -> {
            Throwable cause = failure == null ? null : Causes.unwrapped(failure);
            boolean again = cause instanceof RaftQueueException e
                    ? e.retry() != RaftQueueException.Retry.USELESS && !isForGood(cause)
                    : cause instanceof VirtualMachineError; // such as a transient OutOfMemoryError
            if (again && !worker.isGivenUp(run)) {
                var unused = timer.schedule(() -> settle(run, together, how), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                return;
            }
            if (cause != null) {
                LOG.warn("{} could not be settled: it will be redelivered when its lease expires", run, cause);
            } else if (stale != null) {
                stale.stream().filter(together::contains).forEach(each -> tellStale(each, how));
            }
            worker.settled(run, together.size());
        });
    }

    private void tellStale(LeasedDelivery<T> message, Settlement how) {
        if (how.kind() == Settlement.Kind.ACK) {
            String why = worker.queue.stale(message.id()).getMessage();
            LOG.warn("{} was handled, and may be handled again: {}", message, why);
        } else {
            LOG.debug("{} was already settled or redelivered", message);
        }
    }

    /** Returns whether the node serves no more requests after this failure. */
    static boolean isForGood(Throwable failure) {
        return failure instanceof ClosedException || failure instanceof NodeFailedException;
    }
}
