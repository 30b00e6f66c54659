package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.node.async.Calls;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One call of a worker's handler, with its messages, from their arrival until their settlement is known. Guarded by its
 * {@link HandlingWorker}.
 *
 * @param <T> the payload type
 */
final class HandlerRun<T> implements Runnable {
    private static final int MAX_BATCH_BYTES = 4 << 20;

    private final HandlingWorker<T> worker;

    /** Not empty. Changes only until its handler begins. */
    List<LeasedDelivery<T>> messages = new ArrayList<>(1);

    /** How many more messages it may get. */
    int room;

    /** Of their payloads. */
    long bytes;

    /** Of how many messages the settlement is known, or was never tried. */
    int settled;

    private final long came = System.nanoTime();
    private long begun;

    /** The thread of its handler, while that runs. */
    @Nullable
    Thread thread;

    /** Asks for the thread of its handler. */
    @Nullable
    Thread asks;

    /** Whether its handler has ended. */
    boolean handled;

    /** Whether nothing more is to be done for it. */
    boolean over;

    /** Its handler closes a worker, this one or another. */
    boolean closes;

    /** The worker closed and no longer waits for it: its handler was interrupted, once, and may clean up. */
    boolean givenUp;

    /** Its handler ends the JVM, and so never returns. */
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
     * Whether this message can be handled and settled together with its own: there is room in memory, and the queue was not
     * made anew between them.
     */
    boolean takes(LeasedDelivery<T> other) {
        return room > 0
                && bytes + other.size() <= MAX_BATCH_BYTES
                && messages.get(0).queueUid() == other.queueUid();
    }

    /** Since when it has messages, in nanoseconds. */
    long age() {
        return System.nanoTime() - came;
    }

    @Override
    public void run() {
        worker.run(this);
    }

    /** Its handler begins on this thread, with those messages that nobody else may have by now. False if there are none. */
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

    /** Whether to extend its leases: its handler runs, or waits for a thread. */
    boolean needsLeases(long now) {
        return (waits() || thread != null) && !givenUp && hasTime(now);
    }

    boolean hasTime(long now) {
        return now - (waits() ? came : begun) < Calls.nanos(worker.options.maxRun());
    }

    /** Whether it waits for a thread. */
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
