package io.raftqueue.benchmark.server;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A client of one of the compared systems. Messages are confirmed and acknowledged individually. */
interface BrokerClient extends AutoCloseable {
    String QUEUE = "benchmark";

    /** Connects clients to a loopback port. */
    interface Factory {
        BrokerClient connect(int port) throws Exception;
    }

    /**
     * The settings of a worker.
     *
     * @param prefetch RabbitMQ's limit; RaftQueue runs with its defaults
     * @param blocks whether the handler blocks, so that it needs a thread of its own
     * @param order how RaftQueue keeps the order; RabbitMQ's one consumer does so anyway, unless its handlers block
     */
    record Handlers(int count, int prefetch, boolean blocks, Order order) {
        Handlers(int count, int prefetch, boolean blocks) {
            this(count, prefetch, blocks, new Order(false, 0));
        }
    }

    /** @param groups the number of groups that the messages are spread over, or 0 */
    record Order(boolean pipelined, int groups) {}

    /** The future completes when the message is confirmed. Only one thread may send to each queue. */
    CompletableFuture<?> send(String queue, byte[] payload);

    /** Sends to {@link #QUEUE} in a group, if the system has groups. */
    default CompletableFuture<?> sendInGroup(long group, byte[] payload) {
        return send(QUEUE, payload);
    }

    /** Creates a further queue, if the system needs that. */
    default void declare(String queue) throws IOException {}

    /** Consumes a queue until the result is closed. */
    AutoCloseable consume(String queue, Handlers handlers, Consumer<byte[]> handler) throws IOException;

    void purge(String queue) throws IOException;

    @Override
    void close();
}
