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
 * A node over a {@link LoneReplica}, for tests that need a hand on what the engine does. Its queues may be those of a client, which
 * behave alike: {@link Way} is for tests of both.
 */
public final class LoneNode implements AutoCloseable {
    /** How a program comes to its queues. */
    enum Way {
        MEMBER,
        CLIENT;

        /** Leaves out the rest of a test for clients. */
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

    /** @param memory bytes of messages that may be taken and not handed over */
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

    /** The node that the queues belong to: that of the client, if they are a client's. */
    ReplicatedNode own() {
        return (ReplicatedNode) queue().node();
    }

    /** A call that blocks, begun. */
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
