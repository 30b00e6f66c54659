package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.queue.Result;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The fetches in flight for the callers of one queue, in the order in which they were proposed and are applied. Not
 * thread-safe.
 */
final class Fetches {
    private final FetchedBytes memory;
    private final ArrayDeque<Fetch> underWay = new ArrayDeque<>();

    /** For how many callers they were proposed. */
    int callers;

    /** How many messages they ask for. */
    int messages;

    /**
     * How many were cancelled and may still bring messages. Until that is known, no caller is told that the queue is
     * empty.
     */
    int cancelled;

    Fetches(FetchedBytes memory) {
        this.memory = memory;
    }

    /**
     * One fetch. Its messages go to the callers that are first in line when they arrive. Its failure goes to the callers
     * for whom it was proposed.
     */
    static final class Fetch {
        final List<Caller<?>> callers;

        /** How many it asks for. */
        int messages;

        /** The number of the newest caller when it was proposed. */
        final long lastCaller;

        /** When it was proposed. */
        final long asked;

        final long deadline;
        CompletableFuture<Result> result = new CompletableFuture<>();

        /** Memory that is reserved for its messages. */
        long bytes;

        /** False if it was cancelled or has ended. */
        boolean underWay;

        /** Its deadline has passed, but it may still bring messages. */
        boolean overdue;

        /** Nobody needs it any more, but it may still bring messages. */
        private boolean cancelled;

        /** The messages that it brought; null before they arrive. */
        @Nullable
        List<FetchedMessage> arrived;

        Fetch(List<Caller<?>> callers, long lastCaller, long asked, long deadline) {
            this.callers = callers;
            this.lastCaller = lastCaller;
            this.asked = asked;
            this.deadline = deadline;
        }

        /** Whether the replica will answer it by then. */
        boolean endsBy(long when) {
            return underWay && !overdue && deadline - when <= 0;
        }
    }

    void add(Fetch fetch) {
        fetch.underWay = true;
        underWay.add(fetch);
        callers += fetch.callers.size();
        messages += fetch.messages;
    }

    /** Removes a fetch; false if it was no longer in flight. */
    boolean remove(Fetch fetch) {
        if (!fetch.underWay) {
            return false;
        }
        fetch.underWay = false;
        callers -= fetch.callers.size();
        messages -= fetch.messages;
        return underWay.peekLast() == fetch ? underWay.pollLast() != null : underWay.remove(fetch);
    }

    /** Removes and returns the next fetch whose messages have arrived; null if an earlier fetch has to arrive first. */
    @Nullable
    Fetch nextArrived() {
        for (Iterator<Fetch> fetches = underWay.iterator(); fetches.hasNext(); ) {
            Fetch fetch = fetches.next();
            if (fetch.arrived != null) {
                remove(fetch);
                return fetch;
            }
            if (!fetch.overdue) {
                return null;
            }
        }
        return null;
    }

    /**
     * Cancels the newest fetches, as far as {@code waiting} callers do not need them: one that has not left this node then
     * costs nothing. Messages that others still bring are put back.
     */
    void cancelNeedless(int waiting, List<Runnable> outside) {
        Fetch newest = underWay.peekLast();
        while (newest != null && newest.arrived == null && waiting <= callers - newest.callers.size()) {
            remove(newest);
            newest.cancelled = true;
            cancelled++;
            CompletableFuture<Result> result = newest.result;
            outside.add(() -> result.cancel(false));
            newest = underWay.peekLast();
        }
    }

    /** The fetch has ended: frees the memory that was reserved for it and is not needed. */
    void settle(Fetch fetch, long needed, List<Runnable> outside) {
        cancelled -= fetch.cancelled ? 1 : 0;
        fetch.cancelled = false;
        long needless = fetch.bytes - needed;
        fetch.bytes = needed;
        outside.add(() -> memory.release(needless));
    }

    /** Whether none of them will bring messages soon. */
    boolean quiet() {
        return cancelled == 0 && underWay.stream().allMatch(fetch -> fetch.overdue);
    }

    /** Whether none of them can bring messages any more. */
    boolean isEmpty() {
        return cancelled == 0 && underWay.isEmpty();
    }
}
