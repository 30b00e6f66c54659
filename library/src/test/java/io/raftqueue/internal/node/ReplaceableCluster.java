package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Two clusters behind the same addresses, of which the second can replace the first. Given the same calls, both have the same
 * queue uids, message ids and log indexes, so that only the cluster id tells them apart.
 */
final class ReplaceableCluster implements AutoCloseable {
    static final class Cluster {
        final ReplicatedNode node;

        final HttpAdapter http;

        private Cluster() {
            UUID id = UUID.randomUUID();
            node = MemberNode.start(
                    SingleNodeFixture.options(1_000),
                    Clock.SYSTEM,
                    options -> new InMemoryReplica(options) {
                        @Override
                        public UUID clusterId() {
                            return id;
                        }
                    },
                    1 << 20);
            http = Loopback.serve(node);
        }
    }

    final Cluster original = new Cluster();
    final Cluster replacement = new Cluster();

    /** The cluster ids in the requests with commands. */
    final Set<Optional<UUID>> namedClusters = ConcurrentHashMap.newKeySet();

    /** With a second address, a client retries without a backoff. */
    private final List<StubServer> balancers =
            List.of(StubServer.withRule(this::forward), StubServer.withRule(this::forward));

    private final AtomicInteger longPolls = new AtomicInteger();
    private volatile Cluster serving = original;
    private volatile CompletableFuture<Void> pollsEnd = CompletableFuture.completedFuture(null);

    RaftQueueClient connect(WritePath path, Clock clock) {
        return path.connect(clock, balancers.stream().map(StubServer::address).toArray(String[]::new));
    }

    /** Sends all further requests to this cluster. The connections of clients stay open. */
    void serve(Cluster cluster) {
        serving = cluster;
    }

    /** Gives long polls no response until {@link #failLongPolls}. */
    void holdLongPolls() {
        longPolls.set(0);
        pollsEnd = new CompletableFuture<>();
    }

    void awaitLongPolls(int count) {
        await("long polls").until(() -> longPolls.get() >= count);
    }

    void failLongPolls() {
        pollsEnd.complete(null);
    }

    private byte[] forward(int connection, byte[] request) throws IOException {
        ClientRequest.Envelope envelope = ClientRequest.decode(StubServer.bodyOf(request));
        if (envelope.request() instanceof ClientRequest.Apply) {
            namedClusters.add(Optional.ofNullable(envelope.cluster()));
        }
        CompletableFuture<Void> end = pollsEnd;
        if (!end.isDone() && envelope.request().waitMillis() > 0) {
            longPolls.incrementAndGet();
            end.join();
            return StubServer.proxyResponse(502);
        }
        return StubServer.forward(serving.http.address(), request);
    }

    @Override
    public void close() {
        failLongPolls();
        balancers.forEach(StubServer::close);
        for (Cluster cluster : List.of(original, replacement)) {
            cluster.http.close();
            cluster.node.close();
        }
    }
}
