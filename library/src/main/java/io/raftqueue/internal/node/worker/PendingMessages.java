package io.raftqueue.internal.node.worker;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.QueueSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * A worker's messages that have no thread yet, grouped into handler runs. Not thread-safe.
 *
 * @param <T> the payload type
 */
final class PendingMessages<T> {
    private static final long FOREVER = Long.MAX_VALUE;

    private final HandlingWorker<T> worker;
    private final WorkSource<T> queue;
    private final Work<T> work;
    private final Deque<HandlerRun<T>> runs = new ArrayDeque<>();

    PendingMessages(HandlingWorker<T> worker, WorkSource<T> queue, Work<T> work) {
        this.worker = worker;
        this.queue = queue;
        this.work = work;
    }

    boolean isBatching() {
        return work.maxBatchSize() > 1;
    }

    /** Returns the number of pending runs. */
    int size() {
        return runs.size();
    }

    /**
     * Adds messages to the run that is being filled or to new runs, and returns the new runs. A message on its last
     * attempt gets a run of its own, so that a poison message cannot dead-letter the rest of its batch.
     */
    List<HandlerRun<T>> add(Deliveries<T> deliveries) {
        QueueSettings settings = isBatching() ? queue.settings() : QueueSettings.DEFAULTS;
        List<HandlerRun<T>> newRuns = new ArrayList<>();
        for (Delivery<T> delivery : deliveries) {
            var message = (LeasedDelivery<T>) delivery;
            boolean alone = !isBatching() || message.isLastAttempt(settings);
            HandlerRun<T> last = runs.peekLast();
            if (alone || last == null || !last.tryAdd(message)) {
                var run = new HandlerRun<>(worker, message, alone ? 0 : work.maxBatchSize() - 1);
                runs.add(run);
                newRuns.add(run);
            }
        }
        return newRuns;
    }

    /** Returns whether the last run is waiting for more messages. */
    private boolean isFilling() {
        HandlerRun<T> last = runs.peekLast();
        return last != null && last.remainingCapacity() > 0 && last.age() < work.fillNanos();
    }

    /** Returns the remaining fill time of the last run, or forever if no run is being filled. */
    long fillNanos() {
        return isFilling() ? Math.max(1, work.fillNanos() - runs.getLast().age()) : FOREVER;
    }

    /** Returns how many messages can be accepted, given the number of free slots. */
    int wanted(int free) {
        return free < 0
                ? 0
                : free * work.maxBatchSize() + (isFilling() ? runs.getLast().remainingCapacity() : 0);
    }

    /** Returns whether a run is ready to be dispatched. */
    boolean hasNext() {
        return runs.size() > (isFilling() ? 1 : 0);
    }

    HandlerRun<T> next() {
        return runs.remove();
    }

    void remove(HandlerRun<T> run) {
        runs.remove(run);
    }
}
