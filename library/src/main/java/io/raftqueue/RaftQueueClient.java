package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;

/**
 * The queues of a cluster for a program that is no member of it: a service that scales with its load, or a job that runs for a
 * minute. A cluster has at most seven members, and any number of clients.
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
 * <p>Its queues are {@link RaftQueue}s with the promises of that interface. The client numbers its requests, and the cluster applies
 * each of them once: so a request whose answer is lost is sent again, through another node if one falls silent. Sends of one client
 * leave in the order of the calls. {@link RaftQueue#node()} has status and figures; what only a member can do there, such as
 * {@link RaftNode#join}, throws {@link UnsupportedOperationException}.
 *
 * <p>Thread-safe. One client serves a whole program: it has a few connections and threads, however many callers it has. It needs no
 * JGroups on the class path.
 */
public interface RaftQueueClient extends QueueProvider, AutoCloseable {
    /** A builder, which needs to know the servers. */
    static RaftQueueClientBuilder builder() {
        return new RaftQueueClientBuilder();
    }

    /** A queue whose payloads are JSON by Jackson. Closing it leaves the client open. */
    @Override
    default <T> RaftQueue<T> queue(String name, Class<T> type) {
        return queue(name, PayloadCodec.json(type));
    }

    /** As {@link #queue(String, Class)}, with another codec. */
    @Override
    <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec);

    /**
     * All queues that this client may browse, as they are now, sorted by name.
     *
     * @throws NoLeaderException when no server answered before the deadline
     */
    @Override
    List<QueueStats> queues();

    /**
     * Waits until the cluster serves this client.
     *
     * @throws NoLeaderException with the reason, when it still does not after {@code timeout}
     * @throws NotAllowedException when the token is not valid
     */
    @Override
    void awaitReady(Duration timeout) throws InterruptedException;

    /**
     * Closes all its queues and workers, as {@link RaftQueue#close()} does, and finishes what was sent. Further calls do
     * nothing.
     */
    @Override
    void close();
}
