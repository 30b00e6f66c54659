package io.raftqueue.internal.node;

import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.Result;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A change of settings that also applies a longer TTL to the stored messages, in steps of bounded size.
 *
 * <p>The messages come first: if the change is interrupted, the queue still has the old setting, so a retry extends them
 * again and misses none. If the settings are then refused, the messages keep their longer time.
 */
final class TimeToLiveChange {
    private final ReplicatedNode node;
    private final String queue;
    private final long before;
    private final long after;

    /** Both TTLs are in milliseconds, and 0 for no limit. */
    TimeToLiveChange(ReplicatedNode node, String queue, long before, long after) {
        this.node = node;
        this.queue = queue;
        this.before = before;
        this.after = after;
    }

    boolean grows() {
        return before > 0 && (after == 0 || after > before);
    }

    /** Whether the TTL grows, and all members can extend that of stored messages. */
    boolean canExtend() {
        return grows() && node.backend.formatLevel() >= step(0).level();
    }

    /** Returns the result of {@code configure}, which submits the new settings. */
    CompletableFuture<Result> extendAround(Supplier<CompletableFuture<Result>> configure) {
        return extendFrom(0)
                .thenCompose(nextId -> configure
                        .get()
                        .thenCompose(result -> result instanceof Result.Configured
                                ? extendFrom(nextId).thenApply(end -> result) // those sent in between
                                : CompletableFuture.completedFuture(result)));
    }

    private ExtendExpiry step(long fromId) {
        return new ExtendExpiry(queue, Math.max(0, after - before), after, fromId);
    }

    /** Completes with the id after the last message. */
    private CompletableFuture<Long> extendFrom(long fromId) {
        return node.backend
                .submit(step(fromId), node.deadline(node.limits.timeout()))
                .thenComposeAsync(result -> continueAfter(result, fromId), node.threads);
    }

    private CompletableFuture<Long> continueAfter(Result result, long fromId) {
        if (result instanceof Result.Progress progress) {
            return progress.finished()
                    ? CompletableFuture.completedFuture(progress.nextId())
                    : extendFrom(progress.nextId());
        } else if (result instanceof Result.Refused refused && refused.reason() == Result.Refusal.NO_SUCH_QUEUE) {
            return CompletableFuture.completedFuture(fromId);
        }
        throw node.refusals.of(queue, result);
    }
}
