package io.raftqueue.internal.node.worker;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that no handler has started, in arrival order and grouped into runs.
 *
 * @param <M> the message type
 */
final class RunBuffer<M extends HeldMessage> implements Iterable<Run<M>> {
    private final int batchSize;
    private final long fillNanos;
    private final Deque<Run<M>> runs = new ArrayDeque<>();
    private long bytes;

    RunBuffer(int batchSize, long fillNanos) {
        this.batchSize = batchSize;
        this.fillNanos = fillNanos;
    }

    /**
     * Adds a message to the last batch or to a new run. A redelivery on its last attempt gets a run of its own, so that a
     * poison message cannot dead-letter the rest of its batch.
     */
    void add(M message, int maxDeliveries, boolean prefetched, long now) {
        boolean alone = batchSize == 1 || (message.deliveryCount() > 1 && message.isLastAttempt(maxDeliveries));
        Run<M> last = runs.peekLast();
        if (alone || last == null || !last.tryAdd(message)) {
            runs.add(new Run<>(message, alone ? 0 : batchSize - 1, prefetched, now));
        }
        bytes += message.size();
    }

    void addFirst(Run<M> run) {
        runs.addFirst(run);
        bytes += run.bytes;
    }

    /** Returns the first run, after dropping deliveries that have become stale from the front of the buffer. */
    @Nullable
    Run<M> first() {
        for (Run<M> first = runs.peek(); first != null; first = runs.peek()) {
            first.messages.removeIf(HeldMessage::hasEnded);
            if (!first.messages.isEmpty()) {
                return first;
            }
            removeFirst();
        }
        return null;
    }

    Run<M> removeFirst() {
        Run<M> first = runs.remove();
        bytes -= first.bytes;
        return first;
    }

    /** Removes the matching runs, apart from the first {@code keep} runs of the buffer, and returns their messages. */
    List<M> remove(int keep, Predicate<Run<M>> filter) {
        List<M> removed = new ArrayList<>();
        for (int i = 0, size = runs.size(); i < size; i++) {
            Run<M> run = runs.remove();
            if (i >= keep && filter.test(run)) {
                removed.addAll(run.messages);
                bytes -= run.bytes;
            } else {
                runs.add(run);
            }
        }
        return removed;
    }

    /** Returns the number of runs. */
    int size() {
        return runs.size();
    }

    long bytes() {
        return bytes;
    }

    /** Returns the number of runs that are not waiting for more messages. */
    int ready(long now) {
        return runs.size() - (isFilling(now) ? 1 : 0);
    }

    /** Returns whether the last run is waiting for more messages. */
    boolean isFilling(long now) {
        return lastRoom() > 0 && now - runs.getLast().arrivedAt < fillNanos;
    }

    /** Returns the remaining fill time of the last run, or {@code Long.MAX_VALUE} if it is not being filled. */
    long fillRemaining(long now) {
        return isFilling(now) ? fillNanos - (now - runs.getLast().arrivedAt) : Long.MAX_VALUE;
    }

    /** Returns how many more messages the last run can hold. */
    int lastRoom() {
        return runs.isEmpty() ? 0 : runs.getLast().room;
    }

    /** Lets the last run start without waiting for more messages. */
    void closeLast() {
        if (!runs.isEmpty()) {
            runs.getLast().room = 0;
        }
    }

    boolean endsWithPrefetched() {
        return !runs.isEmpty() && runs.getLast().prefetched;
    }

    /** Returns how long the first run has waited, or 0 if there is none. */
    long longestWait(long now) {
        return runs.isEmpty() ? 0 : now - runs.getFirst().arrivedAt;
    }

    @Override
    public Iterator<Run<M>> iterator() {
        return runs.iterator();
    }
}
