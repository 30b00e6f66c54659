package io.raftqueue.benchmark.server;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The Java client or an embedded node, with its default settings. */
final class RaftQueueBrokerClient implements BrokerClient {
    private final QueueProvider provider;
    private final Runnable onClose;
    private final Map<String, RaftQueue<byte[]>> queues = new ConcurrentHashMap<>();

    RaftQueueBrokerClient(int port) {
        this(RaftQueueClient.builder().to("127.0.0.1:" + port).open());
    }

    RaftQueueBrokerClient(RaftQueueClient client) {
        provider = client;
        onClose = client::close;
    }

    /** Several clients can share the node, so none closes it. */
    RaftQueueBrokerClient(RaftNode node) {
        provider = node;
        onClose = () -> {};
    }

    private RaftQueue<byte[]> queue(String name) {
        return queues.computeIfAbsent(name, unused -> provider.queue(name, PayloadCodec.bytes()));
    }

    @Override
    public CompletableFuture<?> send(String queue, byte[] payload) {
        return queue(queue).sendAsync(payload);
    }

    @Override
    public CompletableFuture<?> sendInGroup(long group, byte[] payload) {
        return queue(QUEUE).sendAsync(payload, SendOptions.none().group("g" + group));
    }

    @Override
    public AutoCloseable consume(String name, Handlers handlers, Consumer<byte[]> handler) {
        RaftQueue<byte[]> queue = handlers.order().pipelined() ? queue(name).pipelined() : queue(name);
        return queue.subscribe(handlers.count(), delivery -> handler.accept(delivery.payload()));
    }

    @Override
    public void purge(String queue) {
        queue(queue).purge();
    }

    @Override
    public void close() {
        onClose.run();
    }
}
