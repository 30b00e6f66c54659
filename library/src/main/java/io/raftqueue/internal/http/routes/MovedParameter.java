package io.raftqueue.internal.http.routes;

import io.raftqueue.QueueStats;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.deadletter.MovedDeadLetters;
import io.raftqueue.internal.model.spi.InternalNode;
import org.jspecify.annotations.Nullable;

/** {@link MovedDeadLetters} have the ids of another queue, so a request is about them only if it has {@code ?moved=true}. */
final class MovedParameter {
    static final String NAME = "moved";

    private MovedParameter() {}

    /** Returns null unless the request is about them. Rejects it unless the caller has its role for both queues. */
    static @Nullable MovedDeadLetters requested(Call call, InternalNode node, Operation operation) {
        if (!call.uri().flag(NAME)) {
            return null;
        }
        String source = QueueRoutes.name(call);
        QueueStats stats = node.queueStats(source);
        if (stats == null) {
            throw QueueRoutes.noSuchQueue(source);
        }
        MovedDeadLetters moved = MovedDeadLetters.of(stats);
        if (moved == null) {
            throw Problem.NOT_FOUND.reject("queue " + source + " has no deadLetterQueue: its dead letters stay in it");
        }
        operation.authorize(call.principal()::check, source, moved.holder());
        return moved;
    }
}
