package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.model.command.Result;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One take or lease command, and the callers that belong to it. Accessed under the lock of its wait queue. */
final class Fetch {
    /** The callers that have not left, in arrival order. Empty once the fetch has ended. */
    final Set<Caller<?>> callers;

    /** The {@linkplain Caller#sequence number} of the newest caller that it was proposed for. */
    final long lastCaller;

    /** See {@link Caller#runLength}. */
    final int runLength;

    final long deadline;

    /** The number of messages requested. */
    int messages;

    /** Its part of {@link Fetches#claimed}. */
    long claim;

    /** Memory that is reserved for its messages. */
    long bytes;

    /** When it was proposed; if it waited for a message, no later than when it was applied. */
    volatile long submittedAt;

    /** Whether the backend holds it until a message arrives. It is then for one caller, and may take seconds. */
    boolean waits;

    /** Whether its deadline has passed. It may still return messages. */
    boolean overdue;

    /** Whether a caller has left it, so that it may return more messages than the others want. */
    boolean callerLeft;

    CompletableFuture<Result> result = new CompletableFuture<>();

    /** The fetched messages, or null until they arrive. */
    @Nullable
    List<FetchedMessage> arrived;

    /** @param callers at least one, in arrival order */
    Fetch(List<Caller<?>> callers, long submittedAt, long deadline) {
        this.callers = new LinkedHashSet<>(callers);
        this.lastCaller = callers.get(callers.size() - 1).sequence;
        this.runLength = callers.get(0).runLength;
        this.submittedAt = submittedAt;
        this.deadline = deadline;
    }

    /** Returns whether it may take long to end. */
    boolean isSlow() {
        return overdue || waits;
    }

    /** Returns whether the backend may still be holding it until a message arrives. */
    boolean isHeld() {
        return waits && arrived == null;
    }

    /** Returns whether the backend will respond by the given time. */
    boolean endsBy(long when) {
        return !isSlow() && deadline - when <= 0;
    }
}
