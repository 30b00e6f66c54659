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
    int room;

    /** The total payload size. */
    long bytes;

    /** The number of messages whose settlement is known or will not be attempted. */
    int settled;

    private final long came = System.nanoTime();
    private long begun;

    /** The handler's thread while it runs. */
    @Nullable
    Thread thread;

    /** The thread that submitted this run to the executor. */
    @Nullable
    Thread asks;

    /** Whether the handler has returned. */
    boolean handled;

    /** Whether this run needs no further work. */
    boolean over;

    /** Whether the handler is closing this or another worker. */
    boolean closes;

    /**
     * Whether the worker closed and stopped waiting for this run. The handler was interrupted once and may still clean
     * up.
     */
    boolean givenUp;

    /** Whether the handler is exiting the JVM, and so never returns. */
    boolean exits;

    HandlerRun(HandlingWorker<T> worker, LeasedDelivery<T> first, int room) {
        this.worker = worker;
        this.room = room;
        this.bytes = first.size();
        messages.add(first);
    }

    void add(LeasedDelivery<T> next) {
        messages.add(next);
        bytes += next.size();
        room--;
    }

    /**
     * Returns whether the message can join this batch: it must fit, and the queue must not have been recreated in
     * between.
     */
    boolean takes(LeasedDelivery<T> other) {
        return room > 0
                && bytes + other.size() <= MAX_BATCH_BYTES
                && messages.get(0).queueUid() == other.queueUid();
    }

    /** Returns the nanoseconds since the first message arrived. */
    long age() {
        return System.nanoTime() - came;
    }

    @Override
    public void run() {
        worker.run(this);
    }

    /** Starts the run on this thread, dropping deliveries that have become stale. Returns false if none is left. */
    boolean begin() {
        List<LeasedDelivery<T>> own =
                messages.stream().filter(each -> !each.hasEnded()).toList();
        if (over || own.isEmpty()) {
            return false;
        }
        messages = own;
        begun = System.nanoTime();
        thread = Thread.currentThread();
        return true;
    }

    /** Returns whether the leases should be extended: the handler is running or waiting for a thread. */
    boolean needsLeases(long now) {
        return (waits() || thread != null) && !givenUp && hasTime(now);
    }

    boolean hasTime(long now) {
        return now - (waits() ? came : begun) < Calls.nanos(worker.options.maxRun());
    }

    /** Returns whether this run is waiting for a thread. */
    boolean waits() {
        return begun == 0 && !over;
    }

    @Override
    public String toString() {
        return messages.size() == 1
                ? messages.get(0).toString()
                : messages.get(0) + " with " + (messages.size() - 1) + " more";
    }
}
