package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Access to the queues of a cluster: a {@link RaftNode} that is a member of it, or a {@link RaftQueueClient} that connects
 * to it. Code that only sends and receives should depend on this interface, so that it runs with either.
 *
 * <pre>{@code
 * QueueProvider queues = RaftNode.temporary(); // or RaftQueueClient.builder()...open()
 * Worker worker = queues.queue("orders", Order.class).subscribe(8, delivery -> ship(delivery.payload()));
 * }</pre>
 *
 * <p>Implementations are thread-safe.
 *
 * @since 0.3.0
 */
public interface QueueProvider extends AutoCloseable {

    /**
     * Returns a handle on a queue. The first send creates the queue. Closing the handle leaves this provider open.
     *
     * @param name {@code [A-Za-z0-9._-]{1,128}}
     */
    <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec);

    /** As {@link #queue(String, PayloadCodec)}, with payloads encoded as JSON by Jackson. */
    default <T> RaftQueue<T> queue(String name, Class<T> type) {
        return queue(name, PayloadCodec.json(type));
    }

    /**
     * Sends up to 100 messages to any of this provider's queues in one step: either all are stored, or none is. Give each
     * an idempotency key to make a retry after an {@link OutcomeUnknownException} safe. Requires all members to run
     * 0.3.0 or later.
     *
     * <pre>{@code node.sendAtomically(sends -> sends.send(invoices, invoice).send(mails, "shipped"));}</pre>
     *
     * @return what happened to each message, in order
     * @throws QueueFullException if one of the queues is full
     */
    default List<SendResult> sendAtomically(Consumer<Sends> sends) {
        throw new UnsupportedOperationException("sendAtomically");
    }

    /** Asynchronous version of {@link #sendAtomically}. The callback runs before this method returns. */
    default CompletableFuture<List<SendResult>> sendAtomicallyAsync(Consumer<Sends> sends) {
        throw new UnsupportedOperationException("sendAtomicallyAsync");
    }

    /**
     * Returns the stats of all visible queues, sorted by name. A node reads its local state and never blocks. A client
     * queries a server.
     *
     * @throws NoLeaderException on a client, if no server responds before the timeout
     */
    List<QueueStats> queues();

    /**
     * Waits until calls can be served.
     *
     * @throws NoLeaderException with the reason, if they still cannot after {@code timeout}
     */
    void awaitReady(Duration timeout) throws InterruptedException;

    /**
     * Returns a component of this node or client. A wrapper should forward this method, because the HTTP adapter, JMX, the
     * metrics and the Spring Boot starter find the library's own node with it. Thread-safe, and never blocks.
     *
     * @throws IllegalArgumentException if there is no component of this type
     * @since 0.6.0
     */
    default <T> T unwrap(Class<T> type) {
        throw new UnsupportedOperationException("unwrap");
    }

    /** Closes all queues and workers of this provider gracefully, and releases its resources. Idempotent. */
    @Override
    void close();
}
