package io.raftqueue;

/**
 * Collects messages to send atomically; see {@link Delivery#ack(java.util.function.Consumer)} and
 * {@link QueueProvider#sendAtomically}. Holds up to 100 messages and 16 MiB in total. Any thread may add
 * messages until the callback that received this object returns.
 *
 * <p>The messages of an ack do not inherit the tenant, the group or the priority of the acknowledged message.
 */
public interface Sends {
    /** Adds a message for {@code to}, which must be a queue of the same node or client. */
    <U> Sends send(RaftQueue<U> to, U payload);

    /**
     * Like {@link #send(RaftQueue, Object)}, with options. With an ack, an idempotency key is not allowed: it is
     * unnecessary, because an ack is applied only once.
     */
    <U> Sends send(RaftQueue<U> to, U payload, SendOptions options);
}
