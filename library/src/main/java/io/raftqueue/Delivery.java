package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A leased message. No other consumer receives the message until the lease, also known as the visibility timeout,
 * expires. Settle the delivery with {@link #ack}, {@link #nack}, {@link #release} or {@link #reject}; otherwise the
 * message is redelivered when the lease expires (at-least-once delivery).
 *
 * <pre>{@code
 * try (Delivery<Order> order = orders.lease()) {
 *     ship(order.payload());
 *     order.ack();
 * } // not acknowledged: the order is delivered again
 * }</pre>
 *
 * <p>A delivery can be settled from any thread and, with its {@link #receipt()}, on any member. This still works after
 * the lease has expired, until the message is redelivered. Settling is safe to retry if the response was lost. If the
 * message was already released, redelivered, dead-lettered or removed, the settling methods throw
 * {@link StaleDeliveryException} and change nothing.
 *
 * @param <T> the payload type
 */
public interface Delivery<T> extends AutoCloseable {
    /** Returns the id of the message within its queue. */
    long id();

    /**
     * Returns the payload, which is decoded on the first call.
     *
     * @throws CodecException if it cannot be decoded; {@link #close()} then nacks the message, as after any other
     *     exception
     */
    T payload();

    /** Returns the message with its headers. It is decoded as by {@link #payload()}. */
    Message<T> message();

    /**
     * Returns how many times the message has been delivered, including this delivery, starting at 1. Released
     * deliveries do not count, so 1 does not mean that no handler has started it: a {@linkplain Worker#close() closing} worker
     * releases the messages of the handlers that it interrupts.
     */
    int deliveryCount();

    /**
     * Returns the receipt handle: an unguessable token that identifies this delivery on any member, for
     * {@link RaftQueue#settleAsync}.
     */
    String receipt();

    /**
     * Returns a lower bound on the remaining lease time, measured by this JVM's clock, or zero if the lease may have
     * expired.
     */
    Duration leaseRemaining();

    /**
     * Sets the result that the ack of this delivery stores, as JSON; see {@link RaftQueue#outcome}. It goes with any ack through
     * this object or its batch, also one with sends or that of a worker, and is discarded if the delivery ends in another way.
     * A queue without the setting {@code keepOutcomes} discards it too, and a warning is logged. A listener or queue from
     * the Spring Boot starter encodes it with the application's codecs.
     *
     * <pre>{@code orders.subscribe(4, order -> order.setResult("invoice-" + order.payload().id()));}</pre>
     *
     * @param result of any type; it is encoded now
     * @throws CodecException if it cannot be encoded. The lease continues, and a handler that does not catch it fails
     * @throws MessageTooLargeException if it exceeds the {@code maxMessageBytes} of this node or client; likewise
     * @throws IllegalStateException if the delivery is already settled
     * @since 0.5.0
     */
    default void setResult(Object result) {
        setResult(result, PayloadCodec.json(Object.class));
    }

    /**
     * Like {@link #setResult(Object)}, with any codec.
     *
     * @since 0.5.0
     */
    default <R> void setResult(R result, PayloadCodec<R> codec) {
        throw new UnsupportedOperationException("setResult");
    }

    /**
     * Reports how far the job has come. Others see the value in {@link RaftQueue#outcome}, and the next delivery of the
     * message gets it as its {@link #checkpoint(Class)}. It does not block, and does not extend the lease. At most one value
     * a second is written, the latest, and so is the last one before a nack, a release or a graceful shutdown. A failed write
     * is logged and repeated, also while a member still runs a release before 0.6.0.
     *
     * <p>Report work only after its transaction has committed, because a rollback does not take the value back. The Spring Boot
     * starter defers the value until the commit, if this delivery has read its checkpoint.
     *
     * @param value of any type; it is encoded now, like a {@linkplain #setResult(Object) result}
     * @throws StaleDeliveryException if an earlier write or extension has found the message cancelled, with
     *     {@link ErrorCode#CANCELLED}, or the lease lost; or if the worker is {@linkplain Worker#close() closing} and its drain
     *     time is over. The value is not stored. Let it end the handler: a worker does not count it as a failure
     * @throws CodecException if it cannot be encoded. The lease continues, and the earlier value stays
     * @throws MessageTooLargeException if it has more than 4,096 bytes; likewise
     * @throws IllegalStateException if the delivery is already settled
     * @since 0.6.0
     */
    default void progress(Object value) {
        progress(value, PayloadCodec.json(Object.class));
    }

    /**
     * Like {@link #progress(Object)}, with any codec.
     *
     * @since 0.6.0
     */
    default <R> void progress(R value, PayloadCodec<R> codec) {
        throw new UnsupportedOperationException("progress");
    }

    /**
     * Returns the last progress that earlier deliveries of this message have stored, or null if there is none. After a crash it
     * may be about a second old, so the steps after it must be safe to repeat. A dead letter loses its progress.
     *
     * @throws CodecException if it cannot be decoded
     * @since 0.6.0
     */
    default <R> @Nullable R checkpoint(Class<R> type) {
        return checkpoint(PayloadCodec.json(type));
    }

    /**
     * Like {@link #checkpoint(Class)}, with any codec.
     *
     * @since 0.6.0
     */
    default <R> @Nullable R checkpoint(PayloadCodec<R> codec) {
        return null;
    }

    /**
     * Returns whether a write of progress or an extension has found that the message was {@linkplain RaftQueue#cancel(long)
     * cancelled}. Never blocks. To stop, call {@link #release()}: an ack, also that of a worker, reports the job as done.
     *
     * @since 0.6.0
     */
    default boolean isCancelled() {
        return false;
    }

    /** Acknowledges the message as processed, which removes it permanently. */
    void ack();

    /**
     * Atomically acknowledges the message and sends follow-up messages: both happen or neither does. A pipeline of
     * workers therefore neither loses nor duplicates a message when a worker crashes. Safe to retry with the same
     * sends.
     *
     * <pre>{@code delivery.ack(sends -> sends.send(invoices, invoice).send(mails, "shipped"));}</pre>
     *
     * @return the ids of the new messages, in order
     * @throws QueueFullException if one of the queues is full; nothing was applied and the lease continues
     * @throws KeyReusedException if this delivery was already acknowledged with different sends
     */
    List<Long> ack(Consumer<Sends> sends);

    /** Asynchronous version of {@link #ack()}. */
    CompletableFuture<Void> ackAsync();

    /**
     * Reports a processing failure (negative acknowledgement). The message is redelivered with exponential backoff: the
     * queue's retry delay doubles with each failure. After {@link QueueSettings#maxDeliveries()} failures it is
     * dead-lettered.
     */
    void nack();

    /**
     * Like {@link #nack()}, but the message is redelivered after {@code delay} (0 to 366 days). To record why, use
     * {@link #nack(Duration, String)}.
     */
    void nack(Duration delay);

    /**
     * Like {@link #nack()}, and stores up to 1,024 characters of {@code error} with the message; see
     * {@link MessageStatus#error()}. If there is no disk space for the text, the failure is recorded without it.
     */
    void nack(String error);

    /**
     * Like {@link #nack(Duration)}, and stores the error as {@link #nack(String)} does.
     *
     * @since 0.3.0
     */
    default void nack(Duration delay, String error) {
        throw new UnsupportedOperationException("nack");
    }

    /**
     * Returns the message without a failure, whether or not its processing has started. It is ready again immediately, it
     * keeps its progress, and this delivery is not counted.
     */
    void release();

    /**
     * Postpones the message: it is ready again after {@code delay} (0 to 366 days), and this delivery is not counted. Its group
     * waits, its time to live keeps running, and it keeps its progress.
     *
     * @throws NoLeaderException with {@link ErrorCode#UPGRADE_REQUIRED} until all members run 0.5.0 or later
     * @since 0.6.0
     */
    default void release(Duration delay) {
        throw new UnsupportedOperationException("release");
    }

    /**
     * Extends the lease (visibility timeout) to expire {@code lease} from now, at most 12 h. Never shortens the lease.
     */
    void extend(Duration lease);

    /** Dead-letters the message immediately. See {@link RaftQueue#deadLetters()}. */
    void reject(String reason);

    /**
     * Calls {@link #nack()} unless the delivery is settled. A failure of that call is logged rather than thrown,
     * because the lease expires anyway.
     */
    @Override
    void close();
}
