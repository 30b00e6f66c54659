package io.raftqueue.internal.model.deadletter;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters of a queue that wait in its dead-letter queue, which may also hold other messages. They have the ids of
 * the dead-letter queue.
 */
public record MovedDeadLetters(String source, String holder) {
    /** A leased message belongs to a consumer of the dead-letter queue, and a dead one to that queue itself. */
    public static final Set<MessageState> STATES = Set.of(MessageState.READY, MessageState.DELAYED);

    /** Returns null if the queue does not exist or has no dead-letter queue. */
    public static @Nullable MovedDeadLetters of(@Nullable QueueStats source) {
        String holder = source == null ? null : source.settings().deadLetterQueue();
        return source == null || holder == null ? null : new MovedDeadLetters(source.name(), holder);
    }

    /** Returns a message of the dead-letter queue as a dead letter of the source, or null if it is none. */
    public @Nullable MessageStatus<EncodedMessage> view(@Nullable MessageStatus<EncodedMessage> status) {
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
    public List<Long> among(List<Long> ids, RaftQueue<EncodedMessage> holderQueue) {
        return ids.stream().filter(id -> view(holderQueue.find(id)) != null).toList();
    }

    /** Passes those that exist now to the visitor, in id order, until it returns false. Blocks. */
    public void scan(
            InternalNode node,
            RaftQueue<EncodedMessage> holderQueue,
            Predicate<MessageStatus<EncodedMessage>> visitor) {
        var unused = holderQueue.size(); // a read barrier
        long end = node.nextMessageId(holderQueue);
        node.scan(holderQueue, STATES, 0, status -> {
            MessageStatus<EncodedMessage> dead = view(status);
            return status.message().id() < end && (dead == null || visitor.test(dead));
        });
    }
}
