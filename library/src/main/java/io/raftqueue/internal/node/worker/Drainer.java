package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The graceful shutdown of a worker: waits for its handlers, and interrupts those that exceed the drain timeout. Not
 * thread-safe: the worker calls it under its own monitor, which {@link #await} releases while it waits.
 *
 * @param <T> the payload type
 */
final class Drainer<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Drainer.class);

    private final HandlingWorker<T> worker;
    private final Collection<HandlerRun<T>> runs;
    private final Duration timeout;

    private boolean started;
    private boolean finished;

    /** The drain deadline, set when draining starts. */
    private long deadline;

    /**
     * @param runs the worker's runs
     */
    Drainer(HandlingWorker<T> worker, Collection<HandlerRun<T>> runs, Duration timeout) {
        this.worker = worker;
        this.runs = runs;
        this.timeout = timeout;
    }

    /** Starts the drain timeout. Idempotent. */
    void start() {
        if (!started) {
            started = true;
            deadline = System.nanoTime() + Calls.nanos(timeout);
        }
    }

    boolean isStarted() {
        return started;
    }

    /** Returns whether draining has finished and only abandoned handlers are still running. */
    boolean isFinished() {
        return finished && runs.stream().allMatch(HandlerRun::isAbandoned);
    }

    /**
     * Records that the handler on this thread is closing a worker and is about to wait for other handlers. Handlers
     * that do the same must not wait for it, or they would deadlock.
     */
    void markHandlerClosing() {
        runs.forEach(HandlerRun::markClosingIfCurrent);
        worker.notifyAll();
    }

    /**
     * Waits for running handlers and in-flight lease requests. Leases are still extended in the meantime.
     *
     * @param intakeIdle whether no more messages can arrive
     * @param inHandler whether a handler is closing the worker
     */
    void await(BooleanSupplier intakeIdle, boolean inHandler) {
        runs.forEach(HandlerRun::detectJvmExit);
        boolean interrupted = false;
        long remaining = deadline - System.nanoTime();
        while (remaining > 0
                && !(intakeIdle.getAsBoolean() && runsToAwait(inHandler).isEmpty())) {
            try {
                TimeUnit.NANOSECONDS.timedWait(worker, remaining);
            } catch (InterruptedException e) {
                interrupted = true; // the handlers still get the full drain timeout
            }
            remaining = deadline - System.nanoTime();
        }
        for (HandlerRun<T> run : runsToAwait(inHandler)) { // a handler that closes the worker keeps its message
            Thread handler = run.abandon();
            if (handler != null) {
                LOG.warn("{} is still being handled after {}: its handler is interrupted", run, TimeText.of(timeout));
                handler.interrupt();
            }
        }
        finished = true;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private List<HandlerRun<T>> runsToAwait(boolean inHandler) {
        return runs.stream().filter(run -> run.delaysClose(inHandler)).toList();
    }
}
