package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;

/**
 * A client of a remote cluster, for applications that should not be members, such as autoscaled services and
 * short-lived jobs. A cluster has at most 16 members, but any number of clients.
 *
 * <pre>{@code
 * try (RaftQueueClient client = RaftQueueClient.builder()
 *                 .to("http://queue1:3000", "http://queue2:3000", "http://queue3:3000").open();
 *         RaftQueue<Order> orders = client.queue("orders", Order.class)) {
 *     orders.send(new Order("A-1", 990));
 *     Worker worker = orders.subscribe(8, delivery -> ship(delivery.payload()));
 *     worker.join();
 * }
 * }</pre>
 *
 * <p>Its queues have all the guarantees of {@link RaftQueue}. Requests carry sequence numbers and the cluster
 * deduplicates them, so the client retries when a response is lost, and fails over to another node when one stops
 * responding. Calls of one thread, and sends to one queue, are applied in call order; other calls do not wait for
 * each other. However, a {@code poll} can overtake a {@code sendAsync} of its thread, so wait for the send if the poll must
 * find its message. A client stays with the cluster that first served it, unless all its servers have been replaced.
 * {@link RaftQueue#node()} provides status and stats;
 * operations that need a member, such as {@link RaftNode#join}, throw {@link UnsupportedOperationException}.
 *
 * <p>Thread-safe. Share one client across the application: it uses a few connections and threads regardless of the
 * number of callers. JGroups is not required on the class path.
 */
public interface RaftQueueClient extends QueueProvider, AutoCloseable {
    /** Returns a new builder. The server addresses are its only required setting. */
    static RaftQueueClientBuilder builder() {
        return new RaftQueueClientBuilder();
    }

    /** Returns a handle on a queue whose payloads are encoded as JSON by Jackson. Closing it leaves the client open. */
    @Override
    default <T> RaftQueue<T> queue(String name, Class<T> type) {
        return queue(name, PayloadCodec.json(type));
    }

    /** Like {@link #queue(String, Class)}, with the given codec. */
    @Override
    <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec);

    /**
     * Returns the current stats of all queues that this client may browse, sorted by name.
     *
     * @throws NoLeaderException if no server responds before the timeout
     */
    @Override
    List<QueueStats> queues();

    /**
     * Returns what this client knows about the cluster: its id, its leader, and whether calls are likely to succeed.
     * Never blocks. Calling it makes an idle client probe its servers for a while, so it suits a health check.
     *
     * @since 0.3.0
     */
    default NodeStatus status() {
        throw new UnsupportedOperationException("status");
    }

    /**
     * Waits until the cluster can serve this client.
     *
     * @throws NoLeaderException with the reason, if it still cannot after {@code timeout}
     * @throws NotAllowedException if the token is invalid
     */
    @Override
    void awaitReady(Duration timeout) throws InterruptedException;

    /**
     * Closes all queues and workers of this client, as by {@link RaftQueue#close()}, and completes in-flight requests.
     * Idempotent.
     */
    @Override
    void close();
}
