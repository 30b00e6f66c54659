package io.raftqueue.internal.spi;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Reads and changes many messages of a queue, for searches and bulk actions. The defaults do it one message at a time
 * through the public API, for an application's own implementation or wrapper of {@link RaftNode}.
 */
public interface BulkOperations {
    /** Returns the node's implementation, or the defaults if it is not one of this library's. */
    static BulkOperations of(RaftNode node) {
        return node instanceof BulkOperations bulk ? bulk : new BulkOperations() {};
    }

    /**
     * Passes the messages in these states to the visitor, in id order, until it returns false. Holds one payload at a
     * time, and may read local state without a read barrier.
     *
     * @return true if the visitor saw all messages
     */
    default <T> boolean scan(
            RaftQueue<T> queue, Set<MessageState> states, long fromId, Predicate<MessageStatus<T>> visitor) {
        List<MessageStatus<T>> next = queue.inspect(states, fromId, 1);
        while (!next.isEmpty() && visitor.test(next.get(0))) {
            next = queue.inspect(states, next.get(0).message().id() + 1, 1);
        }
        return next.isEmpty();
    }

    /** Returns an id that is higher than those of all messages now in the queue. Never blocks. */
    default long nextMessageId(String queue) {
        return Long.MAX_VALUE;
    }

    /** Requeues those of the messages that are dead letters, and returns their number. Not atomic. */
    default long requeueDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return ids.stream().filter(queue.deadLetters()::requeue).count();
    }

    /** Deletes those of the messages that are dead letters, and returns their number. Not atomic. */
    default long deleteDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return ids.stream().filter(queue.deadLetters()::delete).count();
    }

    /** Deletes those of the messages that are not leased, and returns their number. Not atomic. */
    default long deleteMessages(RaftQueue<?> queue, List<Long> ids) {
        return ids.stream().filter(queue::delete).count();
    }

    /** Whether all members are known to support {@link #startRedrive}. Never blocks. */
    default boolean canRedrive() {
        return false;
    }

    /**
     * Like {@link io.raftqueue.DeadLetters#redrive}.
     *
     * @param authorize gets each queue that the redrive may change, and throws to prevent it
     */
    default RedriveStatus startRedrive(RaftQueue<?> queue, RedriveOptions options, Consumer<String> authorize) {
        throw new IllegalArgumentException("this node cannot start a redrive");
    }

    /** Moves a message back from the dead-letter queue with another payload. Returns false if it does not wait there. */
    default <T> boolean returnEdited(RaftQueue<T> queue, String holder, long id, T payload) {
        throw new IllegalArgumentException("this node cannot move messages out of a dead-letter queue");
    }
}
