package io.raftqueue;

import java.util.List;

/**
 * The dead-letter queue (DLQ) of a queue: messages that exceeded the delivery limit, were rejected, or expired while
 * {@link QueueSettings#keepExpired()} was true. Dead letters stay in their queue and keep their ids, but are not
 * delivered until they are requeued. Threading and exceptions are as described in {@link RaftQueue}.
 *
 * @param <T> the payload type
 */
public interface DeadLetters<T> {
    /**
     * Returns the number of dead letters. The read is linearizable: the value was current at some point during the
     * call.
     */
    long size();

    /** Returns up to {@code limit} dead letters in id order, with their errors. */
    List<MessageStatus<T>> browse(int limit);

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
