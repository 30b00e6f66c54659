package io.raftqueue;

/**
 * Collects the messages to send atomically with an acknowledgement; see
 * {@link Delivery#ack(java.util.function.Consumer)}. Holds up to 100 messages and 16 MiB in total. Any thread may add
 * messages until the callback that received this object returns.
 */
public interface Sends {
    /** Adds a message for {@code to}, which must be a queue of the same {@link RaftNode}. */
    <U> Sends send(RaftQueue<U> to, U payload);

    /**
     * Like {@link #send(RaftQueue, Object)}, with options. An idempotency key is not allowed, and is unnecessary
     * because an ack is applied only once.
     */
    <U> Sends send(RaftQueue<U> to, U payload, SendOptions options);
}
