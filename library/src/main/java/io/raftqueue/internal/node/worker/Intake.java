package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Deliveries;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.text.Causes;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leases messages for a worker's free slots, and dispatches them to handler threads.
 *
 * @param <T> the payload type
 */
final class Intake<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Intake.class);
    private static final long PAUSE_MILLIS = 200;

    /** A longer delay after an authorization failure, which only an operator can fix. */
    private static final long REFUSED_MILLIS = 2_000;

    /** A request for messages. */
    private final class Ask {
        final int messages;
        final CompletableFuture<Deliveries<T>> answer;

        /** Whether its messages are no longer wanted. */
        boolean recalled;

        Ask(int messages, long waitNanos) {
            this.messages = messages;
            this.answer = queue.lease(messages, waitNanos, answers);
        }
    }

    private final HandlingWorker<T> worker;
    private final WorkSource<T> queue;
    private final ScheduledExecutorService timer;
    private final HandlerThreads threads;

    /** Dispatches runs to handler threads. User callbacks may block the node's own executor. */
    private final Executor answers;

    @GuardedBy("worker")
    private final Set<Ask> asked = new LinkedHashSet<>();

    /** Messages that have not been submitted to a thread yet. */
    @GuardedBy("worker")
    private final UnbegunMessages<T> arrived;

    private final LimitedWarnings refusals = new LimitedWarnings(1, LOG::warn);

    /** The maximum number of concurrent handlers. */
    @GuardedBy("worker")
    private int concurrency;

    /** Whether the user has paused the worker. */
    @GuardedBy("worker")
    private boolean paused;

    /** Whether the intake is backing off after a failure. */
    @GuardedBy("worker")
    private boolean waits;

    Intake(
            HandlingWorker<T> worker,
            WorkSource<T> queue,
            ScheduledExecutorService timer,
            Executor answers,
            HandlerThreads threads,
            Work<T> work) {
        this.worker = worker;
        this.queue = queue;
        this.timer = timer;
        this.answers = answers;
        this.threads = threads;
        this.arrived = new UnbegunMessages<>(worker, queue, work);
        this.concurrency = worker.options.concurrency();
    }

    /**
     * Requests messages for the free slots. While a request is in flight, another is sent only when a quarter of the
     * slots are free, so that an idle worker has few waiting callers and a busy one does not lease one message at a
     * time. A batch worker has only one request in flight, which ends with the fill time of the current batch.
     */
    void ask() {
        askForMore();
        // Checked last: if the fill time had already elapsed, no request times out with it and nothing else would start
        // the batch.
        if (hasNext()) {
            passOnElsewhere();
        }
    }

    private void askForMore() {
        Ask asking;
        synchronized (worker) {
            int expected = asked.stream().mapToInt(each -> each.messages).sum();
            int wanted = arrived.wanted(worker.free(concurrency)) - expected;
            int least = asked.isEmpty() ? 1 : arrived.batches() ? Integer.MAX_VALUE : Math.max(1, concurrency / 4);
            if (worker.isClosed() || paused || waits || wanted < least) {
                return;
            }
            asking = new Ask(wanted, arrived.fillNanos());
            asked.add(asking);
        }
        Calls.whenDone(asking.answer, (deliveries, failure) -> answered(asking, deliveries, failure));
    }

    private void answered(Ask asking, @Nullable Deliveries<T> deliveries, @Nullable Throwable failure) {
        List<HandlerRun<T>> begun = List.of();
        synchronized (worker) {
            asked.remove(asking);
            if (deliveries != null) {
                begun = arrived.add(deliveries);
                worker.arrived(begun);
            } else if (failure != null && !worker.isClosed() && !asking.recalled) {
                failed(Causes.unwrapped(failure));
            }
            worker.notifyAll();
        }
        if (failure != null && Causes.unwrapped(failure) instanceof NodeFailedException failed) {
            worker.nodeFailed(failed);
        }
        if (worker.isClosed()) {
            worker.releaseUnbegun();
        } else if (asking.recalled) {
            worker.releaseUnbegun(begun);
            ask();
        } else {
            passOn();
        }
    }

    /** Dispatches messages to handler threads in order, and requests more. */
    private void passOn() {
        for (HandlerRun<T> next = next(); next != null; next = next()) {
            HandlerRun<T> run = next;
            run.asks = Thread.currentThread();
            threads.execute(run, refusal -> worker.refused(run, refusal));
        }
        ask();
    }

    private @Nullable HandlerRun<T> next() {
        synchronized (worker) {
            return hasNext() ? arrived.next() : null;
        }
    }

    private boolean hasNext() {
        synchronized (worker) {
            return !paused && arrived.hasNext() && worker.running() - arrived.size() < concurrency;
        }
    }

    /** Runs {@link #dispatch} on another thread, because a user's executor may run handlers inline. */
    void passOnElsewhere() {
        answers.execute(this::passOn);
    }

    /** Called when a slot becomes free. */
    void free() {
        boolean wait;
        synchronized (worker) {
            wait = arrived.size() > 0;
        }
        if (wait) {
            passOnElsewhere();
        } else {
            ask();
        }
    }

    private void failed(Throwable failure) {
        if (Settling.isForGood(failure)) {
            worker.noMore(); // running handlers are still settled if possible
            return;
        }
        boolean refused = failure instanceof NotAllowedException;
        if (refused) {
            refusals.add(
                    "the worker of queue " + queue.name() + " cannot receive messages, and will retry: "
                            + failure.getMessage(),
                    System.nanoTime());
        }
        waitAMoment(refused ? REFUSED_MILLIS : PAUSE_MILLIS);
    }

    void waitAMoment() {
        waitAMoment(PAUSE_MILLIS);
    }

    private void waitAMoment(long millis) {
        synchronized (worker) {
            if (!waits) {
                var unused = timer.schedule(this::goOn, millis, TimeUnit.MILLISECONDS);
                waits = true;
            }
        }
    }

    private void goOn() {
        synchronized (worker) {
            waits = false;
        }
        ask();
    }

    void pause(boolean now) {
        synchronized (worker) {
            paused = now;
        }
        if (now) {
            recall();
        } else {
            ask();
        }
    }

    boolean isPaused() {
        synchronized (worker) {
            return paused;
        }
    }

    void resize(int most) {
        WorkerOptions checked = WorkerOptions.of(most);
        boolean fewer;
        synchronized (worker) {
            fewer = most < concurrency;
            concurrency = checked.concurrency();
            threads.resize(most);
        }
        if (fewer) {
            recall();
        }
        ask();
    }

    int concurrency() {
        synchronized (worker) {
            return concurrency;
        }
    }

    /** Releases all messages whose handler has not started, including those in flight. */
    void recall() {
        List<Ask> asking;
        synchronized (worker) {
            asking = List.copyOf(asked);
            asking.forEach(each -> each.recalled = true);
        }
        asking.forEach(each -> each.answer.cancel(false)); // returns their messages, unless they have just arrived
        worker.releaseUnbegun();
    }

    /** Removes a run that is being released. */
    void forget(HandlerRun<T> run) {
        synchronized (worker) {
            arrived.remove(run);
        }
    }

    /** Returns whether no request is in flight. */
    boolean isQuiet() {
        synchronized (worker) {
            return asked.isEmpty();
        }
    }
}
