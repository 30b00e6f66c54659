package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.node.async.Calls;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One invocation of a worker's handler, tracked from the arrival of its messages until their settlement is known. It
 * shares its worker's lock, so that the worker can make several calls atomically.
 *
 * @param <T> the payload type
 */
final class HandlerRun<T> implements Runnable {
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private final HandlingWorker<T> worker;
    private final long arrivedAt = System.nanoTime();

    /** The thread that submitted this run to the executor. */
    volatile @Nullable Thread submitter;

    @GuardedBy("worker")
    private List<LeasedDelivery<T>> messages = new ArrayList<>(1);

    @GuardedBy("worker")
    private int remainingCapacity;

    /** The total payload size. */
    @GuardedBy("worker")
    private long bytes;

    /** The number of messages whose settlement is known or will not be attempted. */
    @GuardedBy("worker")
    private int settled;

    @GuardedBy("worker")
    private long startedAt;

    /** The handler's thread while it runs. */
    @GuardedBy("worker")
    private @Nullable Thread thread;

    /** Whether this run needs no further work. */
    @GuardedBy("worker")
    private boolean finished;

    /** Whether the handler is closing this or another worker. */
    @GuardedBy("worker")
    private boolean closingWorker;

    @GuardedBy("worker")
    private boolean abandoned;

    /** Whether the handler is exiting the JVM, and so never returns. */
    @GuardedBy("worker")
    private boolean exitingJvm;

    HandlerRun(HandlingWorker<T> worker, LeasedDelivery<T> first, int remainingCapacity) {
        this.worker = worker;
        this.remainingCapacity = remainingCapacity;
        this.bytes = first.size();
        messages.add(first);
    }

    /** Returns the messages, at least one. They no longer change once the run has started or finished. */
    List<LeasedDelivery<T>> messages() {
        synchronized (worker) {
            return messages;
        }
    }

    /** Returns how many more messages the batch can hold. */
    int remainingCapacity() {
        synchronized (worker) {
            return remainingCapacity;
        }
    }

    /** Adds the message to this batch, unless it does not fit or the queue was recreated in between. */
    boolean tryAdd(LeasedDelivery<T> next) {
        synchronized (worker) {
            if (remainingCapacity == 0
                    || bytes + next.size() > MAX_BATCH_BYTES
                    || messages.get(0).queueUid() != next.queueUid()) {
                return false;
            }
            messages.add(next);
            bytes += next.size();
            remainingCapacity--;
            return true;
        }
    }

    /** Returns the nanoseconds since the first message arrived. */
    long age() {
        return System.nanoTime() - arrivedAt;
    }

    @Override
    public void run() {
        worker.run(this);
    }

    /** Starts the run on this thread, dropping deliveries that have become stale. Returns false if none is left. */
    boolean start() {
        synchronized (worker) {
            List<LeasedDelivery<T>> live =
                    messages.stream().filter(each -> !each.hasEnded()).toList();
            if (finished || live.isEmpty()) {
                return false;
            }
            messages = live;
            startedAt = System.nanoTime();
            thread = Thread.currentThread();
            return true;
        }
    }

    void onHandlerReturned() {
        synchronized (worker) {
            thread = null;
        }
    }

    /** Returns whether the handler has run and returned. */
    boolean isHandled() {
        synchronized (worker) {
            return startedAt != 0 && thread == null;
        }
    }

    /** Records that this many messages are settled, or never will be. Returns true if they were the last. */
    boolean onSettled(int count) {
        synchronized (worker) {
            settled += count;
            return settled == messages.size();
        }
    }

    void finish() {
        synchronized (worker) {
            finished = true;
        }
    }

    boolean isFinished() {
        synchronized (worker) {
            return finished;
        }
    }

    /** Returns whether the leases should be extended: the handler is running or waiting for a thread. */
    boolean needsLeases(long now) {
        synchronized (worker) {
            return (isQueued() || thread != null) && !abandoned && isWithinMaxRun(now);
        }
    }

    boolean isWithinMaxRun(long now) {
        synchronized (worker) {
            return now - (isQueued() ? arrivedAt : startedAt) < Calls.nanos(worker.options.maxRun());
        }
    }

    /** Returns whether this run is waiting for a thread. */
    boolean isQueued() {
        synchronized (worker) {
            return startedAt == 0 && !finished;
        }
    }

    /** Records that the handler is closing a worker, if it runs on this thread. */
    void markClosingIfCurrent() {
        synchronized (worker) {
            closingWorker |= thread == Thread.currentThread();
        }
    }

    /** A handler that calls System.exit never returns, and applications close their node from a shutdown hook. */
    void detectJvmExit() {
        synchronized (worker) {
            exitingJvm = thread != null
                    && Stream.of(thread.getStackTrace())
                            .anyMatch(call -> call.getClassName().equals("java.lang.Shutdown"));
        }
    }

    /**
     * Returns whether this thread must wait for the run when it closes the worker. A handler waits neither for itself
     * nor for other handlers that are closing a worker.
     */
    boolean delaysClose(boolean inHandler) {
        synchronized (worker) {
            return thread != Thread.currentThread() && !exitingJvm && !(inHandler && closingWorker);
        }
    }

    /** Stops waiting for this run. Returns the thread to interrupt, or null if there is none or it was returned before. */
    @Nullable
    Thread abandon() {
        synchronized (worker) {
            Thread running = abandoned ? null : thread;
            abandoned = true;
            return running;
        }
    }

    /** Returns whether the worker closed and stopped waiting. The handler was interrupted, and may still clean up. */
    boolean isAbandoned() {
        synchronized (worker) {
            return abandoned;
        }
    }

    @Override
    public String toString() {
        synchronized (worker) {
            return messages.size() == 1
                    ? messages.get(0).toString()
                    : messages.get(0) + " with " + (messages.size() - 1) + " more";
        }
    }
}
