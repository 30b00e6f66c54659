package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Deliveries;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.text.Causes;
import java.util.HashSet;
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
    private static final long RETRY_DELAY_MILLIS = 200;

    /** A longer delay after an authorization failure, which only an operator can fix. */
    private static final long NOT_ALLOWED_DELAY_MILLIS = 2_000;

    /** A request for messages. */
    private final class LeaseRequest {
        final int messages;
        final CompletableFuture<Deliveries<T>> response;

        LeaseRequest(int messages, long waitNanos) {
            this.messages = messages;
            this.response = queue.lease(messages, waitNanos, dispatchExecutor);
        }
    }

    private final HandlingWorker<T> worker;
    private final WorkSource<T> queue;
    private final ScheduledExecutorService timer;
    private final HandlerThreads threads;

    /** Dispatches runs to handler threads. User callbacks may block the node's own executor. */
    private final Executor dispatchExecutor;

    @GuardedBy("worker")
    private final Set<LeaseRequest> inFlight = new LinkedHashSet<>();

    /** The requests in flight whose messages are no longer wanted. */
    @GuardedBy("worker")
    private final Set<LeaseRequest> cancelled = new HashSet<>();

    /** Messages that have not been submitted to a thread yet. */
    @GuardedBy("worker")
    private final PendingMessages<T> pending;

    private final LimitedWarnings rejectionWarnings = new LimitedWarnings(1, LOG::warn);

    /** The maximum number of concurrent handlers. */
    @GuardedBy("worker")
    private int concurrency;

    /** Whether the user has paused the worker. */
    @GuardedBy("worker")
    private boolean paused;

    /** Whether the intake is backing off after a failure. */
    @GuardedBy("worker")
    private boolean backingOff;

    Intake(
            HandlingWorker<T> worker,
            WorkSource<T> queue,
            ScheduledExecutorService timer,
            Executor dispatchExecutor,
            HandlerThreads threads,
            Work<T> work) {
        this.worker = worker;
        this.queue = queue;
        this.timer = timer;
        this.dispatchExecutor = dispatchExecutor;
        this.threads = threads;
        this.pending = new PendingMessages<>(worker, queue, work);
        this.concurrency = worker.options.concurrency();
    }

    /**
     * Requests messages for the free slots. While a request is in flight, another is sent only when a quarter of the
     * slots are free, so that an idle worker has few waiting callers and a busy one does not lease one message at a
     * time. A batch worker has only one request in flight, which ends with the fill time of the current batch.
     */
    void requestMessages() {
        requestMore();
        // Checked last: if the fill time had already elapsed, no request times out with it and nothing else would start
        // the batch.
        if (hasNext()) {
            dispatchAsync();
        }
    }

    private void requestMore() {
        LeaseRequest request;
        synchronized (worker) {
            int expected = inFlight.stream().mapToInt(each -> each.messages).sum();
            int wanted = pending.wanted(worker.freeSlots(concurrency)) - expected;
            int minRequest =
                    inFlight.isEmpty() ? 1 : pending.isBatching() ? Integer.MAX_VALUE : Math.max(1, concurrency / 4);
            if (worker.isClosed() || paused || backingOff || wanted < minRequest) {
                return;
            }
            request = new LeaseRequest(wanted, pending.fillNanos());
            inFlight.add(request);
        }
        Calls.whenDone(request.response, (deliveries, failure) -> onResponse(request, deliveries, failure));
    }

    private void onResponse(LeaseRequest request, @Nullable Deliveries<T> deliveries, @Nullable Throwable failure) {
        List<HandlerRun<T>> newRuns = List.of();
        boolean wasCancelled;
        synchronized (worker) {
            inFlight.remove(request);
            wasCancelled = cancelled.remove(request);
            if (deliveries != null) {
                newRuns = pending.add(deliveries);
                worker.addRuns(newRuns);
            } else if (failure != null && !worker.isClosed() && !wasCancelled) {
                onFailure(Causes.unwrap(failure));
            }
            worker.notifyAll();
        }
        if (failure != null && Causes.unwrap(failure) instanceof NodeFailedException failed) {
            worker.nodeFailed(failed);
        }
        if (worker.isClosed()) {
            worker.releasePending();
        } else if (wasCancelled) {
            worker.releasePending(newRuns);
            requestMessages();
        } else {
            dispatch();
        }
    }

    /** Dispatches messages to handler threads in order, and requests more. */
    private void dispatch() {
        for (HandlerRun<T> next = next(); next != null; next = next()) {
            HandlerRun<T> run = next;
            run.submitter = Thread.currentThread();
            threads.execute(run, rejection -> worker.onRejected(run, rejection));
        }
        requestMessages();
    }

    private @Nullable HandlerRun<T> next() {
        synchronized (worker) {
            return hasNext() ? pending.next() : null;
        }
    }

    private boolean hasNext() {
        synchronized (worker) {
            return !paused && pending.hasNext() && worker.running() - pending.size() < concurrency;
        }
    }

    /** Runs {@link #dispatch} on another thread, because a user's executor may run handlers inline. */
    void dispatchAsync() {
        dispatchExecutor.execute(this::dispatch);
    }

    /** Called when a slot becomes free. */
    void onSlotFreed() {
        boolean hasPending;
        synchronized (worker) {
            hasPending = pending.size() > 0;
        }
        if (hasPending) {
            dispatchAsync();
        } else {
            requestMessages();
        }
    }

    private void onFailure(Throwable failure) {
        if (Settler.isFatal(failure)) {
            worker.markClosed(); // running handlers are still settled if possible
            return;
        }
        boolean notAllowed = failure instanceof NotAllowedException;
        if (notAllowed) {
            rejectionWarnings.add(
                    "the worker of queue " + queue.name() + " cannot receive messages, and will retry: "
                            + failure.getMessage(),
                    System.nanoTime());
        }
        backOff(notAllowed ? NOT_ALLOWED_DELAY_MILLIS : RETRY_DELAY_MILLIS);
    }

    void backOff() {
        backOff(RETRY_DELAY_MILLIS);
    }

    private void backOff(long millis) {
        synchronized (worker) {
            if (!backingOff) {
                var unused = timer.schedule(this::endBackoff, millis, TimeUnit.MILLISECONDS);
                backingOff = true;
            }
        }
    }

    private void endBackoff() {
        synchronized (worker) {
            backingOff = false;
        }
        requestMessages();
    }

    void pause(boolean pause) {
        synchronized (worker) {
            paused = pause;
        }
        if (pause) {
            cancelPending();
        } else {
            requestMessages();
        }
    }

    boolean isPaused() {
        synchronized (worker) {
            return paused;
        }
    }

    void resize(int limit) {
        WorkerOptions checked = WorkerOptions.of(limit);
        boolean fewer;
        synchronized (worker) {
            fewer = limit < concurrency;
            concurrency = checked.concurrency();
            threads.resize(limit);
        }
        if (fewer) {
            cancelPending();
        }
        requestMessages();
    }

    int concurrency() {
        synchronized (worker) {
            return concurrency;
        }
    }

    /** Releases all messages whose handler has not started, including those in flight. */
    void cancelPending() {
        List<LeaseRequest> requests;
        synchronized (worker) {
            requests = List.copyOf(inFlight);
            cancelled.addAll(requests);
        }
        requests.forEach(each -> each.response.cancel(false)); // returns their messages, unless they have just arrived
        worker.releasePending();
    }

    /** Removes a run that is being released. */
    void remove(HandlerRun<T> run) {
        synchronized (worker) {
            pending.remove(run);
        }
    }

    /** Returns whether no request is in flight. */
    boolean isIdle() {
        synchronized (worker) {
            return inFlight.isEmpty();
        }
    }
}
