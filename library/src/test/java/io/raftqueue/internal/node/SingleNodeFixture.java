package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.NodeOptions;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.ReverseProxy;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * A node backed by a {@link InMemoryReplica}, for tests that control the engine. {@link AccessMode} selects whether its
 * queues are accessed directly or through a client.
 */
public final class SingleNodeFixture implements AutoCloseable {
    /** How a test accesses the queues. */
    enum AccessMode {
        MEMBER,
        CLIENT,
        /** A client with a round-trip time of 20 ms. */
        DELAYED_LINK,
        /** A client with 100 KB/s in each direction. */
        NARROW_LINK,
        /** A client behind nginx, under a path prefix. */
        NGINX,
        HAPROXY;

        /** Skips the rest of the test in client mode. */
        void assumeMember(String reason) {
            Assumptions.assumeTrue(this == MEMBER, reason);
        }

        /** Skips the rest of the test behind a proxy. */
        void assumeDirect(String reason) {
            Assumptions.assumeTrue(this == MEMBER || this == CLIENT, reason);
        }
    }

    /** The longest time that a client waits for more calls before it sends a request. */
    private static final Duration CLIENT_LINGER = Duration.ofMillis(2);

    public final ReplicatedNode node;
    public final InMemoryReplica replica;
    private final List<HttpAdapter> servers = new ArrayList<>();
    private final @Nullable RaftQueueClient client;
    private Runnable closeProxy = () -> {};

    public SingleNodeFixture() {
        this(1 << 20);
    }

    /**
     * @param memory the limit on bytes fetched but not yet delivered
     */
    SingleNodeFixture(long memory) {
        this(memory, 1_000);
    }

    SingleNodeFixture(AccessMode mode) {
        this(mode, 1 << 20, 1_000);
    }

    SingleNodeFixture(long memory, int maxMessageBytes) {
        this(AccessMode.MEMBER, memory, maxMessageBytes);
    }

    SingleNodeFixture(AccessMode mode, long memory, int maxMessageBytes) {
        this(mode, Clock.SYSTEM, memory, maxMessageBytes);
    }

    /** @param clock the clock of the {@link #owner}; the node behind a client has the system clock */
    SingleNodeFixture(AccessMode mode, Clock clock, long memory, int maxMessageBytes) {
        if (mode == AccessMode.NGINX || mode == AccessMode.HAPROXY) {
            ReverseProxy.requireInstalled(); // before anything is started that would have to be closed
        }
        if (mode != AccessMode.MEMBER && clock instanceof ManualClock manual) {
            // A request during which the test advances the clock is followed by a linger, which would never end.
            manual.autoAdvanceUpTo(CLIENT_LINGER);
        }
        Clock nodeClock = mode == AccessMode.MEMBER ? clock : Clock.SYSTEM;
        var opened = new InMemoryReplica[1];
        node = MemberNode.start(
                options(maxMessageBytes),
                nodeClock,
                nodeOptions -> opened[0] = new InMemoryReplica(nodeOptions, nodeClock),
                memory);
        replica = opened[0];
        client = mode == AccessMode.MEMBER
                ? null
                : new ConnectedClient(
                        ServerAddresses.parse(List.of(route(mode, serve()))).all(),
                        null,
                        () -> null,
                        Duration.ofSeconds(60),
                        maxMessageBytes,
                        16 << 20,
                        clock);
    }

    /** Returns a node whose size limits are far above those of an HTTP server in front of it. */
    public static SingleNodeFixture forLargeMessages() {
        return new SingleNodeFixture(64 << 20, 16 << 20);
    }

    /** Starts an HTTP server, which closes with this fixture. */
    public HttpAdapter serve() {
        HttpAdapter http = Loopback.serve(node);
        servers.add(http);
        return http;
    }

    /** Returns the number of callers on the node that wait for a message of this queue. */
    public int waiting(String queue) {
        return node.consumers.callerCount(queue);
    }

    /** Starts the mode's proxy, and returns the address for the client. */
    private String route(AccessMode mode, HttpAdapter server) {
        return switch (mode) {
            case MEMBER, CLIENT -> server.address();
            case DELAYED_LINK -> through(new FaultProxy(server.address()).delay(Duration.ofMillis(20)));
            case NARROW_LINK -> through(new FaultProxy(server.address()).bandwidth(100_000));
            case NGINX -> through(ReverseProxy.nginx("/queue", server.address()));
            case HAPROXY -> through(ReverseProxy.haproxy(server.address()));
        };
    }

    private String through(FaultProxy proxy) {
        closeProxy = proxy::close;
        return proxy.address();
    }

    private String through(ReverseProxy proxy) {
        closeProxy = proxy::close;
        return proxy.address();
    }

    public static NodeOptions options(int maxMessageBytes) {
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
                List.of());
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
    ReplicatedNode owner() {
        return (ReplicatedNode) queue().node();
    }

    /**
     * Waits until the delivery's lease has been extended to more than {@code time} from now. A stall may let it lapse in
     * between, so {@code WorkerLeasesTest} checks in simulated time that extensions are punctual.
     */
    static void awaitExtendedBeyond(Duration time, Delivery<?> delivery) {
        long target = System.nanoTime() + time.toNanos();
        await("an extension of " + delivery).until(() -> ((LeasedMessage<?>) delivery).leaseDeadline() - target > 0);
    }

    /** Starts to close a node, a client, a queue or a worker, which may wait for the test. */
    static FutureTask<Void> closeOnNewThread(AutoCloseable resource) {
        return Threads.runOnNewThread(() -> {
            resource.close();
            return null;
        });
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
            closeProxy.run();
        }
        servers.forEach(HttpAdapter::close);
        node.close();
    }
}
