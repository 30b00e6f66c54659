package io.raftqueue;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The dead-letter queue (DLQ) of a queue: messages that exceeded the delivery limit, were rejected, or expired while
 * {@link QueueSettings#keepExpired()} was true. Dead letters stay in their queue and keep their ids, but are not
 * delivered until they are requeued. Threading and exceptions are as described in {@link RaftQueue}.
 *
 * <p>With a {@link QueueSettings#deadLetterQueue()}, failed and rejected messages move there, and get the ids of that queue.
 * Only {@link #total}, {@link #browseMoved} and {@link #redrive} reach those.
 *
 * @param <T> the payload type
 */
public interface DeadLetters<T> {
    /**
     * Returns the number of dead letters in the queue itself; {@link #total} also counts those in its dead-letter queue. The
     * read is linearizable: the value was current at some point during the call.
     */
    long size();

    /**
     * Returns the number of all dead letters of this queue: {@link #size}, and those that {@link #browseMoved} lists. Alert on
     * this number. A message that moves during the call may be counted twice, but is not missed.
     *
     * <p>The first call reads the dead-letter queue. Later calls of this node or client read only its new messages, unless
     * some were leased or removed there in between. A client needs the role browse for both queues.
     *
     * @since 0.5.0
     */
    default long total() {
        return size();
    }

    /** Returns up to {@code limit} dead letters in id order, with their errors. */
    List<MessageStatus<T>> browse(int limit);

    /**
     * Returns up to {@code limit} dead letters of this queue that wait in its {@code deadLetterQueue}, in the order of their
     * ids there, with their errors. Select them with {@link RedriveOptions#moved moved(true)}. The call reads past that
     * queue's other messages, without decoding them. A client needs the role browse for both queues.
     *
     * @return an empty list if there is no dead-letter queue
     * @throws IllegalArgumentException if the limit is negative
     * @throws CodecException if none of them can be decoded; otherwise undecodable ones are logged and left out
     * @since 0.4.0
     */
    default List<MessageStatus<T>> browseMoved(int limit) {
        throw new UnsupportedOperationException("browseMoved");
    }

    /**
     * Requeues (redrives) a dead letter at its original position. Its delivery count is reset to 0, and the queue's
     * time to live starts again.
     *
     * @return false if there is no dead letter with this id
     */
    boolean requeue(long id);

    /**
     * Atomically replaces the payload of a dead letter and requeues it; see {@link #requeue(long)}. The message keeps its
     * id, key, group, headers and send time. The old payload is not decoded, and cannot be recovered. Requires all members
     * to run 0.3.0 or later.
     *
     * @return false if there is no dead letter with this id
     * @since 0.3.0
     */
    default boolean requeue(long id, T payload) {
        throw new UnsupportedOperationException("requeue with a payload");
    }

    /**
     * Requeues the first {@code max} dead letters; see {@link #requeue(long)}. Not atomic: if the call fails, some may
     * have been requeued.
     *
     * @return the number of requeued messages
     */
    int requeueFirst(int max);

    /**
     * Starts a redrive, and returns at once. The cluster carries it out, through failovers and restarts, and examines each
     * message once. If an equal redrive is running, this returns that one. Requires all members to run 0.4.0 or later.
     *
     * <p>A dead letter that stays in its queue is {@linkplain #requeue(long) requeued}. Between queues, each message moves
     * atomically, in id order, and gets a new id and the target's time to live. It keeps its key, group, priority and
     * headers, is never dropped as a duplicate, and loses its name, so that it replaces no message. While the target is full,
     * the redrive waits. A client needs the role admin for every queue involved.
     *
     * @throws IllegalArgumentException if this queue or the target does not exist, only one of them is an SQS FIFO queue, or
     *     the target is the {@code deadLetterQueue} that holds the messages
     * @throws OverloadedException if 10 redrives of this queue are running
     * @since 0.4.0
     */
    default RedriveStatus redrive(RedriveOptions options) {
        throw new UnsupportedOperationException("redrive");
    }

    /**
     * Returns the queue's running redrives and the last 10 that have ended, the newest first. The read is linearizable.
     * A client requires servers of 0.4.0 or later.
     *
     * @since 0.4.0
     */
    default List<RedriveStatus> redrives() {
        throw new UnsupportedOperationException("redrives");
    }

    /**
     * Cancels a redrive, unless it has ended. It moves no message after this call, and returns none that it has moved.
     *
     * @return its final status, or null if it is not among the {@link #redrives()}
     * @since 0.4.0
     */
    default @Nullable RedriveStatus cancelRedrive(long id) {
        throw new UnsupportedOperationException("cancelRedrive");
    }

    /**
     * Permanently deletes a dead letter.
     *
     * @return false if there is no dead letter with this id
     */
    boolean delete(long id);

    /**
     * Permanently deletes all dead letters. Not atomic: if the call fails, some may have been deleted.
     *
     * @return the number of deleted messages
     */
    long purge();
}
