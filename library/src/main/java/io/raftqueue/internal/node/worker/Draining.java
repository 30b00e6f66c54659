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
 * The end of a worker: waits for its handlers, and interrupts those that take too long. Guarded by the worker, and each
 * method is called under its lock.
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

    /** Until when it waits, once it has begun. */
    private long ends;

    /** @param runs those of the worker */
    Draining(HandlingWorker<T> worker, Collection<HandlerRun<T>> runs, Duration longest) {
        this.worker = worker;
        this.runs = runs;
        this.longest = longest;
    }

    /** The time for the handlers begins with the first call. */
    void begin() {
        if (!begun) {
            begun = true;
            ends = System.nanoTime() + Calls.nanos(longest);
        }
    }

    boolean hasBegun() {
        return begun;
    }

    /** Whether it has ended, and no handler runs but those that were given up. */
    boolean isOver() {
        return over && runs.stream().allMatch(run -> run.givenUp);
    }

    /**
     * The handler on this thread closes a worker, and is about to wait for other handlers. Those that close one, too,
     * must not wait for it.
     */
    void closesInHandler() {
        for (HandlerRun<T> run : runs) {
            run.closes |= run.thread == Thread.currentThread();
        }
        worker.notifyAll();
    }

    /**
     * Waits for the handlers, whose leases are extended meanwhile, and for messages on their way.
     *
     * @param noneOnTheirWay whether no more messages can come
     * @param inHandler whether a handler closes the worker
     */
    void await(BooleanSupplier noneOnTheirWay, boolean inHandler) {
        runs.forEach(run -> run.exits = isInSystemExit(run.thread));
        boolean interrupted = false;
        long left = ends - System.nanoTime();
        while (left > 0 && !(noneOnTheirWay.getAsBoolean() && others(inHandler).isEmpty())) {
            try {
                TimeUnit.NANOSECONDS.timedWait(worker, left);
            } catch (InterruptedException e) {
                interrupted = true; // the handlers still have their time to finish
            }
            left = ends - System.nanoTime();
        }
        for (HandlerRun<T> run : others(inHandler)) { // a handler that closes it keeps its message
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
     * The handlers to wait for. A handler may close workers: then it waits neither for itself nor for another that does
     * so, too.
     */
    private List<HandlerRun<T>> others(boolean inHandler) {
        return runs.stream()
                .filter(run -> run.thread != Thread.currentThread() && !run.exits && !(inHandler && run.closes))
                .toList();
    }

    /** The handler that ends the JVM never returns, and programs close their node while the JVM ends. */
    private static boolean isInSystemExit(@Nullable Thread thread) {
        return thread != null
                && Stream.of(thread.getStackTrace())
                        .anyMatch(call -> call.getClassName().equals("java.lang.Shutdown"));
    }
}
