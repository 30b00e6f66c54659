package io.raftqueue.internal.node.worker;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.QueueSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The messages of one worker that have no thread yet, divided among calls of its handler. Guarded by the worker.
 *
 * @param <T> the payload type
 */
final class UnbegunMessages<T> {
    private static final long FOREVER = Long.MAX_VALUE;

    private final HandlingWorker<T> worker;
    private final WorkSource<T> queue;
    private final Work<T> work;
    private final Deque<HandlerRun<T>> runs = new ArrayDeque<>();

    UnbegunMessages(HandlingWorker<T> worker, WorkSource<T> queue, Work<T> work) {
        this.worker = worker;
        this.queue = queue;
        this.work = work;
    }

    boolean batches() {
        return work.most() > 1;
    }

    /** How many calls of the handler wait. */
    int size() {
        return runs.size();
    }

    /**
     * Adds messages to the call that is being filled, or to new ones, and returns these. A message whose failure would make
     * it a dead letter has a call for itself: else one bad message would make dead letters of its neighbours.
     */
    List<HandlerRun<T>> add(Deliveries<T> deliveries) {
        QueueSettings settings = batches() ? queue.settings() : QueueSettings.DEFAULTS;
        List<HandlerRun<T>> made = new ArrayList<>();
        for (Delivery<T> each : deliveries) {
            var message = (LeasedDelivery<T>) each;
            boolean alone = !batches() || message.isLast(settings);
            HandlerRun<T> last = runs.peekLast();
            if (!alone && last != null && last.takes(message)) {
                last.add(message);
            } else {
                var run = new HandlerRun<>(worker, message, alone ? 0 : work.most() - 1);
                runs.add(run);
                made.add(run);
            }
        }
        return made;
    }

    /** Whether the last call waits for more messages. */
    private boolean fills() {
        HandlerRun<T> last = runs.peekLast();
        return last != null && last.room > 0 && last.age() < work.fillNanos();
    }

    /** How long the last call still waits for more; forever if there is none that does. */
    long fillNanos() {
        return fills() ? Math.max(1, work.fillNanos() - runs.getLast().age()) : FOREVER;
    }

    /** How many messages there is room for, with so many free handlers. */
    int wanted(int free) {
        return free < 0 ? 0 : free * work.most() + (fills() ? runs.getLast().room : 0);
    }

    /** Whether there is a call of the handler that does not wait for more messages. */
    boolean hasNext() {
        return runs.size() > (fills() ? 1 : 0);
    }

    HandlerRun<T> next() {
        return runs.remove();
    }

    void remove(HandlerRun<T> run) {
        runs.remove(run);
    }
}
