package io.raftqueue.internal.node;

import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * A node backed by a {@link LoneReplica}, for tests that control the engine. {@link AccessMode} selects whether its
 * queues are accessed directly or through a client.
 */
public final class LoneNode implements AutoCloseable {
    /** How a test accesses the queues. */
    enum Way {
        MEMBER,
        CLIENT;

        /** Skips the rest of the test in client mode. */
        void needsMember(String why) {
            Assumptions.assumeTrue(this == MEMBER, why);
        }
    }

    public final ReplicatedNode node;
    public final LoneReplica replica;
    private final @Nullable HttpAdapter http;
    private final @Nullable RaftQueueClient client;

    public LoneNode(NodeListener... listeners) {
        this(1 << 20, listeners);
    }

    /**
     * @param memory the limit on bytes fetched but not yet delivered
     */
    LoneNode(long memory, NodeListener... listeners) {
        this(memory, 1_000, listeners);
    }

    LoneNode(Way way, NodeListener... listeners) {
        this(way, 1 << 20, 1_000, listeners);
    }

    LoneNode(long memory, int maxMessageBytes, NodeListener... listeners) {
        this(Way.MEMBER, memory, maxMessageBytes, listeners);
    }

    LoneNode(Way way, long memory, int maxMessageBytes, NodeListener... listeners) {
        var opened = new LoneReplica[1];
        node = ReplicatedNode.start(
                options(maxMessageBytes, listeners), given -> opened[0] = new LoneReplica(given), memory);
        replica = opened[0];
        http = way == Way.MEMBER
                ? null
                : HttpAdapter.builder(node).address("localhost:0").start();
        client = http == null
                ? null
                : RaftQueueClient.builder()
                        .to(http.address())
                        .timeout(Duration.ofSeconds(5))
                        .maxMessageBytes(maxMessageBytes)
                        .open();
    }

    public static NodeOptions options(int maxMessageBytes, NodeListener... listeners) {
        return new NodeOptions(
                "node01",
                Path.of("unused"),
                new NodeOptions.Begin.Standalone(),
                "localhost:1",
                null,
                "",
                Duration.ofSeconds(5),
                maxMessageBytes,
                4 * maxMessageBytes,
                0,
                true,
                false,
                List.of(listeners));
    }

    /** The queue {@code orders}, of strings. */
    public RaftQueue<String> queue() {
        return queue("orders", PayloadCodec.string());
    }

    <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec) {
        return client == null ? node.queue(name, codec) : client.queue(name, codec);
    }

    <T> RaftQueue<T> queue(String name, Class<T> type) {
        return queue(name, PayloadCodec.json(type));
    }

    /** Returns the node that owns the queue handles, which is the client's in client mode. */
    ReplicatedNode own() {
        return (ReplicatedNode) queue().node();
    }

    /** Starts a blocking call on a new thread. */
    static <V> FutureTask<V> onItsOwnThread(Callable<V> call) {
        var task = new FutureTask<>(call);
        var thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
            http.close();
        }
        node.close();
    }
}
