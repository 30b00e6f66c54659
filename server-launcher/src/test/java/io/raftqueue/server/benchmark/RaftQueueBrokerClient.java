package io.raftqueue.server.benchmark;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The Java client with its default settings. */
final class RaftQueueBrokerClient implements BrokerClient {
    private final RaftQueueClient client;
    private final Map<String, RaftQueue<byte[]>> queues = new ConcurrentHashMap<>();

    RaftQueueBrokerClient(int port) {
        client = RaftQueueClient.builder().to("127.0.0.1:" + port).open();
    }

    private RaftQueue<byte[]> queue(String name) {
        return queues.computeIfAbsent(name, unused -> client.queue(name, PayloadCodec.bytes()));
    }

    @Override
    public CompletableFuture<?> send(String queue, byte[] payload) {
        return queue(queue).sendAsync(payload);
    }

    @Override
    public AutoCloseable consume(Handlers handlers, Consumer<byte[]> handler) {
        return queue(QUEUE).subscribe(handlers.count(), delivery -> handler.accept(delivery.payload()));
    }

    @Override
    public void purge(String queue) {
        queue(queue).purge();
    }

    @Override
    public void close() {
        client.close();
    }
}
