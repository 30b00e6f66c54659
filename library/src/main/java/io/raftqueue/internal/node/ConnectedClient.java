package io.raftqueue.internal.node;

import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.Tracing;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.RemoteBackend;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The client implementation: a {@link ClientNode}, whose backend sends requests to remote servers. */
public final class ConnectedClient implements RaftQueueClient {
    private static final AtomicInteger COUNT = new AtomicInteger();

    private final ClientNode node;
    private final RemoteBackend backend;

    /**
     * See {@link io.raftqueue.RaftQueueClientBuilder}.
     *
     * @param tls null for plain HTTP
     */
    public ConnectedClient(
            List<ServerAddress> servers,
            @Nullable Supplier<SSLContext> tls,
            Supplier<@Nullable String> token,
            Duration deadline,
            int maxMessageBytes,
            int maxBatchBytes,
            Clock clock) {
        String name = "client" + COUNT.incrementAndGet();
        this.backend = new RemoteBackend(name, deadline, servers, tls, token, clock);
        this.node = new ClientNode(backend, new CallLimits(deadline, maxMessageBytes, maxBatchBytes));
    }

    /** See {@link ReplicatedNode#tracing}. */
    public void tracing(Tracing tracing) {
        node.tracing(tracing);
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return node.unwrap(type);
    }

    @Override
    public <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec) {
        return node.queue(name, codec);
    }

    /** As {@link #queue(String, PayloadCodec)}; closing the queue closes this client. */
    public <T> RaftQueue<T> owningQueue(String name, PayloadCodec<T> codec) {
        return ReplicatedNode.owningQueue(node, name, codec);
    }

    @Override
    public List<QueueStats> queues() {
        node.checkRunning();
        Calls.await(backend.refreshAllStats());
        return node.queues();
    }

    @Override
    public List<SendResult> sendAtomically(Consumer<Sends> sends) {
        return node.sendAtomically(sends);
    }

    @Override
    public CompletableFuture<List<SendResult>> sendAtomicallyAsync(Consumer<Sends> sends) {
        return node.sendAtomicallyAsync(sends);
    }

    @Override
    public NodeStatus status() {
        return node.status();
    }

    @Override
    public void awaitReady(Duration timeout) throws InterruptedException {
        node.awaitReady(timeout);
    }

    @Override
    public void close() {
        node.close();
    }

    @Override
    public String toString() {
        return backend.describeState();
    }
}
