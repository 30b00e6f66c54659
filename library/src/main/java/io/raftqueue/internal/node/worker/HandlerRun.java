package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.node.async.Calls;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One invocation of a worker's handler, tracked from the arrival of its messages until their settlement is known.
 * Guarded by its {@link HandlingWorker}.
 *
 * @param <T> the payload type
 */
final class HandlerRun<T> implements Runnable {
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private final HandlingWorker<T> worker;

    /** Never empty. Does not change once the handler has started. */
    List<LeasedDelivery<T>> messages = new ArrayList<>(1);

    /** How many more messages the batch can hold. */
    int remainingCapacity;

    /** The total payload size. */
    long bytes;

    /** The number of messages whose settlement is known or will not be attempted. */
    int settled;

    private final long arrivedAt = System.nanoTime();
    private long startedAt;

    /** The handler's thread while it runs. */
    @Nullable
    Thread thread;

    /** The thread that submitted this run to the executor. */
    @Nullable
    Thread submitter;

    /** Whether the handler has returned. */
    boolean handled;

    /** Whether this run needs no further work. */
    boolean finished;

    /** Whether the handler is closing this or another worker. */
    boolean closingWorker;

    /**
     * Whether the worker closed and stopped waiting for this run. The handler was interrupted once and may still clean
     * up.
     */
    boolean abandoned;

    /** Whether the handler is exiting the JVM, and so never returns. */
    boolean exitingJvm;

    HandlerRun(HandlingWorker<T> worker, LeasedDelivery<T> first, int remainingCapacity) {
        this.worker = worker;
        this.remainingCapacity = remainingCapacity;
        this.bytes = first.size();
        messages.add(first);
    }

    void add(LeasedDelivery<T> next) {
        messages.add(next);
        bytes += next.size();
        remainingCapacity--;
    }

    /**
     * Returns whether the message can join this batch: it must fit, and the queue must not have been recreated in
     * between.
     */
    boolean canAdd(LeasedDelivery<T> other) {
        return remainingCapacity > 0
                && bytes + other.size() <= MAX_BATCH_BYTES
                && messages.get(0).queueUid() == other.queueUid();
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

    /** Returns whether the leases should be extended: the handler is running or waiting for a thread. */
    boolean needsLeases(long now) {
        return (isQueued() || thread != null) && !abandoned && isWithinMaxRun(now);
    }

    boolean isWithinMaxRun(long now) {
        return now - (isQueued() ? arrivedAt : startedAt) < Calls.nanos(worker.options.maxRun());
    }

    /** Returns whether this run is waiting for a thread. */
    boolean isQueued() {
        return startedAt == 0 && !finished;
    }

    @Override
    public String toString() {
        return messages.size() == 1
                ? messages.get(0).toString()
                : messages.get(0) + " with " + (messages.size() - 1) + " more";
    }
}
