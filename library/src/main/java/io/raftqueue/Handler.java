package io.raftqueue;

/**
 * Processes the messages that a {@link Worker} receives.
 *
 * @param <T> the payload type
 */
@FunctionalInterface
public interface Handler<T> {
    /**
     * Processes a message. When this method returns, the message is acknowledged, unless the handler has settled it.
     * The message fails as if by {@link Delivery#nack()} if the handler throws, closes an unsettled delivery, or
     * returns with the thread's interrupt flag set.
     *
     * <p>Delivery is at-least-once: after a crash a message may be delivered twice, so handlers must be idempotent.
     * They must also be thread-safe, because up to {@link WorkerOptions#concurrency()} threads call this method
     * concurrently.
     *
     * <p>If {@link Worker#close()} interrupts a handler, its message is redelivered regardless of the outcome, unless
     * the handler calls {@link Delivery#ack()} itself. A handler that closes the node must acknowledge its message
     * first, or the message is redelivered.
     */
    void handle(Delivery<T> delivery) throws Exception;
}
