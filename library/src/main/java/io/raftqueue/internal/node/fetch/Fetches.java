package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.model.command.Result;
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
    private final ArrayDeque<Fetch> inFlight = new ArrayDeque<>();

    /** The number of callers that the fetches were proposed for. */
    int callers;

    /** The number of messages requested by the fetches that do not wait. */
    int messages;

    /** The number of available messages that the fetches were proposed for. Other wait queues are not woken for them. */
    long claimed;

    /**
     * The number of cancelled fetches that may still return messages. Until they are resolved, no caller gets an empty
     * result.
     */
    int cancelled;

    /** The number of fetches in flight that {@linkplain Fetch#waits wait} for a message. */
    int waiting;

    Fetches(FetchedBytes memory) {
        this.memory = memory;
    }

    /**
     * One fetch. Its messages go to the callers at the head of the wait queue when they arrive. Its failure goes to the
     * callers that it was proposed for.
     */
    static final class Fetch {
        final List<Caller<?>> callers;

        /** The number of messages requested. */
        int messages;

        /** Its part of {@link Fetches#claimed}. */
        long claim;

        /** The sequence number of the newest caller when it was proposed. */
        final long lastCaller;

        /** When it was proposed; if it waited for a message, no later than when it was applied. */
        volatile long submittedAt;

        /** Whether the backend holds it until a message arrives. It is then for one caller, and may take seconds. */
        boolean waits;

        final long deadline;
        CompletableFuture<Result> result = new CompletableFuture<>();

        /** Memory that is reserved for its messages. */
        long bytes;

        /** False once it is cancelled or complete. */
        boolean inFlight;

        /** Whether its deadline has passed. It may still return messages. */
        boolean overdue;

        /** Whether it is no longer needed. It may still return messages. */
        private boolean cancelled;

        /** The fetched messages, or null until they arrive. */
        @Nullable
        List<FetchedMessage> arrived;

        Fetch(List<Caller<?>> callers, long lastCaller, long submittedAt, long deadline) {
            this.callers = callers;
            this.lastCaller = lastCaller;
            this.submittedAt = submittedAt;
            this.deadline = deadline;
        }

        /** Whether it was cancelled and its outcome is still unknown. */
        boolean isCancelled() {
            return cancelled;
        }

        /** Whether other fetches must not wait for it. */
        private boolean isSlow() {
            return overdue || waits;
        }

        /** Returns whether the backend will respond by the given time. */
        boolean endsBy(long when) {
            return inFlight && !isSlow() && deadline - when <= 0;
        }
    }

    void add(Fetch fetch) {
        fetch.inFlight = true;
        inFlight.add(fetch);
        claimed += fetch.claim;
        callers += fetch.callers.size();
        messages += fetch.waits ? 0 : fetch.messages;
        waiting += fetch.waits ? 1 : 0;
    }

    long bytes() {
        return inFlight.stream().mapToLong(fetch -> fetch.bytes).sum();
    }

    int size() {
        return inFlight.size();
    }

    /** Returns the sequence number of the newest caller that any of them may serve. Requires a fetch in flight. */
    long lastCaller() {
        return inFlight.getLast().lastCaller;
    }

    /** Removes a fetch; false if it was no longer in flight. */
    boolean remove(Fetch fetch) {
        if (!fetch.inFlight) {
            return false;
        }
        fetch.inFlight = false;
        claimed -= fetch.claim;
        callers -= fetch.callers.size();
        messages -= fetch.waits ? 0 : fetch.messages;
        waiting -= fetch.waits ? 1 : 0;
        return inFlight.peekLast() == fetch ? inFlight.pollLast() != null : inFlight.remove(fetch);
    }

    /** Removes and returns the next fetch whose messages have arrived; null if an earlier fetch has to arrive first. */
    @Nullable
    Fetch nextArrived() {
        for (Iterator<Fetch> fetches = inFlight.iterator(); fetches.hasNext(); ) {
            Fetch fetch = fetches.next();
            if (fetch.arrived != null) {
                remove(fetch);
                return fetch;
            }
            if (!fetch.isSlow()) {
                return null;
            }
        }
        return null;
    }

    /**
     * Cancels the newest fetches that {@code waiting} callers do not need. This is free for a fetch that has not left
     * this node; messages fetched by the others are returned.
     */
    void cancelUnneeded(int waiting, List<Runnable> outside) {
        Fetch newest = inFlight.peekLast();
        while (newest != null && newest.arrived == null && waiting <= callers - newest.callers.size()) {
            cancel(newest, outside);
            newest = inFlight.peekLast();
        }
    }

    /** Removes a fetch that waits for an earlier one, and returns its messages; null if there is none. */
    @Nullable
    List<FetchedMessage> withdrawArrived() {
        for (Fetch fetch : inFlight) {
            if (fetch.arrived != null) {
                remove(fetch);
                return fetch.arrived;
            }
        }
        return null;
    }

    /** Returns the futures of the fetches in flight. */
    List<CompletableFuture<Result>> results() {
        return inFlight.stream().map(fetch -> fetch.result).toList();
    }

    /** Cancels the fetches that wait for a message. */
    void cancelWaiting(List<Runnable> outside) {
        for (Fetch fetch : List.copyOf(inFlight)) {
            if (fetch.waits && fetch.arrived == null) {
                cancel(fetch, outside);
            }
        }
    }

    private void cancel(Fetch fetch, List<Runnable> outside) {
        remove(fetch);
        fetch.cancelled = true;
        cancelled++;
        CompletableFuture<Result> result = fetch.result;
        outside.add(() -> result.cancel(false));
    }

    /** Releases the unused part of a completed fetch's memory reservation. */
    void settle(Fetch fetch, long needed, List<Runnable> outside) {
        cancelled -= fetch.cancelled ? 1 : 0;
        fetch.cancelled = false;
        long excess = fetch.bytes - needed;
        fetch.bytes = needed;
        outside.add(() -> memory.release(excess));
    }

    /** Returns whether no fetch is expected to return messages soon. */
    boolean isIdle() {
        return cancelled == 0 && inFlight.stream().allMatch(Fetch::isSlow);
    }

    /** Returns whether a fetch may soon return messages for a caller that has withdrawn. */
    boolean isAnyWithdrawn() {
        return cancelled > 0
                || inFlight.stream()
                        .anyMatch(fetch ->
                                !fetch.isSlow() && fetch.callers.stream().anyMatch(Caller::isCancelled));
    }

    /** Returns whether no fetch can return messages any more. */
    boolean isEmpty() {
        return cancelled == 0 && inFlight.isEmpty();
    }
}
