package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The graceful shutdown of a worker: waits for its handlers, and interrupts those that exceed the drain timeout. All
 * methods must be called under the worker's lock.
 *
 * @param <T> the payload type
 */
final class Draining<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Draining.class);

    private final HandlingWorker<T> worker;
    private final Collection<HandlerRun<T>> runs;
    private final Duration longest;

    private boolean begun;
    private boolean over;

    /** The drain deadline, set when draining starts. */
    private long ends;

    /**
     * @param runs the worker's runs
     */
    Draining(HandlingWorker<T> worker, Collection<HandlerRun<T>> runs, Duration longest) {
        this.worker = worker;
        this.runs = runs;
        this.longest = longest;
    }

    /** Starts the drain timeout. Idempotent. */
    void begin() {
        if (!begun) {
            begun = true;
            ends = System.nanoTime() + Calls.nanos(longest);
        }
    }

    boolean hasBegun() {
        return begun;
    }

    /** Returns whether draining has finished and only abandoned handlers are still running. */
    boolean isOver() {
        return over && runs.stream().allMatch(run -> run.givenUp);
    }

    /**
     * Records that the handler on this thread is closing a worker and is about to wait for other handlers. Handlers
     * that do the same must not wait for it, or they would deadlock.
     */
    void closesInHandler() {
        for (HandlerRun<T> run : runs) {
            run.closes |= run.thread == Thread.currentThread();
        }
        worker.notifyAll();
    }

    /**
     * Waits for running handlers and in-flight lease requests. Leases are still extended in the meantime.
     *
     * @param intakeIdle whether no more messages can arrive
     * @param inHandler whether a handler is closing the worker
     */
    void await(BooleanSupplier noneOnTheirWay, boolean inHandler) {
        runs.forEach(run -> run.exits = isInSystemExit(run.thread));
        boolean interrupted = false;
        long left = ends - System.nanoTime();
        while (left > 0 && !(noneOnTheirWay.getAsBoolean() && others(inHandler).isEmpty())) {
            try {
                TimeUnit.NANOSECONDS.timedWait(worker, left);
            } catch (InterruptedException e) {
                interrupted = true; // the handlers still get the full drain timeout
            }
            left = ends - System.nanoTime();
        }
        for (HandlerRun<T> run : others(inHandler)) { // a handler that closes the worker keeps its message
            if (run.thread != null && !run.givenUp) {
                LOG.warn("{} is still being handled after {}: its handler is interrupted", run, TimeText.of(longest));
                run.thread.interrupt();
            }
            run.givenUp = true;
        }
        over = true;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Returns the handlers to wait for. A handler that closes a worker waits neither for itself nor for other handlers
     * that are closing one.
     */
    private List<HandlerRun<T>> others(boolean inHandler) {
        return runs.stream()
                .filter(run -> run.thread != Thread.currentThread() && !run.exits && !(inHandler && run.closes))
                .toList();
    }

    /** A handler that calls System.exit never returns, and applications close their node from a shutdown hook. */
    private static boolean isInSystemExit(@Nullable Thread thread) {
        return thread != null
                && Stream.of(thread.getStackTrace())
                        .anyMatch(call -> call.getClassName().equals("java.lang.Shutdown"));
    }
}
