package io.raftqueue.spring;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import java.util.concurrent.CompletableFuture;

/**
 * Sends messages, either now or when the current database transaction commits. Payloads are encoded by the
 * {@link PayloadCodecFactory}, and the current trace is propagated. Thread-safe.
 *
 * @since 0.3.0
 */
public interface QueueTemplate {
    /** The header that identifies a message of {@link #sendOnCommit}. A repeat of the message has the same value. */
    String OUTBOX_ID = "outbox-id";

    /** Like {@link #send(String, Object, SendOptions)}, without options. */
    default long send(String queue, Object payload) {
        return send(queue, payload, SendOptions.none());
    }

    /**
     * Sends a message now, regardless of any transaction, and returns once it is on disk on a majority of the voters.
     *
     * @return the message id
     * @throws io.raftqueue.RaftQueueException as {@link RaftQueue#send(Object, SendOptions)} does
     */
    long send(String queue, Object payload, SendOptions options);

    /**
     * Like {@link #send(String, Object, SendOptions)}, and reports whether the message was stored, replaced another, or
     * was a duplicate.
     */
    SendResult submit(String queue, Object payload, SendOptions options);

    /** Like {@link #sendAsync(String, Object, SendOptions)}, without options. */
    default CompletableFuture<Long> sendAsync(String queue, Object payload) {
        return sendAsync(queue, payload, SendOptions.none());
    }

    /**
     * Asynchronous version of {@link #send(String, Object, SendOptions)}. It blocks only while the queue's
     * {@code raftqueue.queues} settings have not been applied yet.
     */
    CompletableFuture<Long> sendAsync(String queue, Object payload, SendOptions options);

    /** Like {@link #sendOnCommit(String, Object, SendOptions)}, without options. */
    default String sendOnCommit(String queue, Object payload) {
        return sendOnCommit(queue, payload, SendOptions.none());
    }

    /**
     * Sends a message if and only if the current transaction commits. The message is written to the {@link Outbox} in
     * that transaction and relayed afterwards, so this method works while the cluster is unreachable.
     *
     * <p>The relay is at-least-once. The queue drops a repeat within its deduplication window, and a receiver can
     * recognize a later one by the header {@link #OUTBOX_ID}.
     *
     * @return the value of that header: the idempotency key of {@code options} if there is one, or else a random UUID. It is
     *     the message's key for {@link RaftQueue#outcomeByKey}, which reports it as unknown until it has been relayed
     * @throws org.springframework.transaction.IllegalTransactionStateException if no read-write transaction is active
     * @throws IllegalStateException if there is no outbox
     * @throws io.raftqueue.MessageTooLargeException if the payload exceeds {@code raftqueue.max-message-size}
     * @throws io.raftqueue.CodecException if the payload cannot be encoded
     */
    String sendOnCommit(String queue, Object payload, SendOptions options);

    /**
     * Returns a handle with the whole API of a queue, such as {@code cancel}, its dead letters and outcomes. It uses this
     * template's codecs for payloads and results.
     */
    <T> RaftQueue<T> queue(String name, Class<T> type);
}
