package io.raftqueue.internal.http.routes;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.access.Operation;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.queue.Origin;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters of a queue that wait in its dead-letter queue, which may also hold those of others. Their ids are those
 * of the dead-letter queue, so a request is about them only if it has {@code ?moved=true}.
 */
record MovedDeadLetters(String source, String holder) {
    static final String PARAMETER = "moved";

    /** A leased message belongs to a consumer of the dead-letter queue, and a dead one to that queue itself. */
    static final Set<MessageState> STATES = Set.of(MessageState.READY, MessageState.DELAYED);

    /** Returns null unless the request is about them. Rejects it unless the caller has its role for both queues. */
    static @Nullable MovedDeadLetters requested(Call call, RaftNode node, Operation operation) {
        if (!call.uri().flag(PARAMETER)) {
            return null;
        }
        String source = QueueRoutes.name(call);
        QueueStats stats = node.queueStats(source);
        if (stats == null) {
            throw QueueRoutes.noSuchQueue(source);
        }
        String holder = stats.settings().deadLetterQueue();
        if (holder == null) {
            throw Problem.NOT_FOUND.reject("queue " + source + " has no deadLetterQueue: its dead letters stay in it");
        }
        operation.authorize(call.principal()::check, source, holder);
        return new MovedDeadLetters(source, holder);
    }

    /** Returns a message of the dead-letter queue as a dead letter of the source, or null if it is none. */
    @Nullable
    MessageStatus<EncodedMessage> view(@Nullable MessageStatus<EncodedMessage> status) {
        if (status == null || !STATES.contains(status.state())) {
            return null;
        }
        Map<String, String> headers = status.message().headers();
        Origin origin = Origin.of(headers);
        if (origin == null || !origin.source().equals(source)) {
            return null;
        }
        int deliveries = (int) Math.min(Integer.MAX_VALUE, origin.deliveries());
        return new MessageStatus<>(status.message(), MessageState.DEAD, deliveries, null, null, Origin.error(headers));
    }

    /** Returns those of the ids that are such dead letters. Blocks. */
    List<Long> among(List<Long> ids, RaftQueue<EncodedMessage> holderQueue) {
        return ids.stream().filter(id -> view(holderQueue.find(id)) != null).toList();
    }
}
