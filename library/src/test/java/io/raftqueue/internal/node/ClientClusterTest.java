package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FaultProxy.Fault;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.testing.TestCluster;
import io.raftqueue.testing.TestClusters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client knows its cluster, its leader and its own health. */
class ClientClusterTest {
    private static final Duration SHORT = Duration.ofSeconds(2);

    @AutoClose
    private final Resources resources = new Resources();

    private RaftNode newCluster() throws InterruptedException {
        RaftNode node = resources.add(TestNodes.temporary());
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }

    private HttpAdapter serve(RaftNode node, String address) {
        return resources.add(HttpAdapter.builder(node).address(address).start());
    }

    private static RaftQueue<String> jobs(QueueProvider provider) {
        return provider.queue("jobs", PayloadCodec.string());
    }

    @Test
    @Tag("gate")
    void outageDoesNotMoveTheClientToAnotherCluster() throws InterruptedException {
        RaftNode own = newCluster();
        RaftNode foreign = newCluster();
        String address = "localhost:" + FreePorts.one();
        HttpAdapter ownHttp = serve(own, address);
        RaftQueue<String> queue = jobs(resources.add(
                Loopback.connect(address, serve(foreign, "localhost:0").address())));
        queue.send("before");

        ownHttp.close();
        // The outcome is unknown if a retry is under way at the deadline.
        assertThatThrownBy(() -> queue.withTimeout(SHORT).send("during"))
                .isInstanceOfAny(NoLeaderException.class, OutcomeUnknownException.class);
        serve(own, address);
        queue.send("after");

        assertThat(jobs(own).browse(10)).map(Message::payload).containsExactly("before", "after");
        assertThat(foreign.queues()).isEmpty();
    }

    @Test
    @Tag("gate")
    void statusOfAnIdleClientFollowsItsServer() throws InterruptedException {
        RaftNode node = newCluster();
        String address = "localhost:" + FreePorts.one();
        HttpAdapter http = serve(node, address);
        RaftNode view = jobs(resources.add(Loopback.connect(address))).node();

        await().until(() -> view.status().ready());
        assertThat(view.status().leaderId()).isEqualTo(node.id());
        http.close();
        await().until(() -> !view.status().ready());
        serve(node, address);
        await().until(() -> view.status().ready());
    }

    @Test
    void clientThatOnlySendsMovesToTheLeaderUnderAnyName() throws InterruptedException {
        TestCluster cluster = resources.add(TestClusters.start(3));
        int follower = cluster.leader() % 3 + 1;
        List<String> addresses = new ArrayList<>();
        var lastUsed = new AtomicInteger();
        for (int i = 0; i < 3; i++) {
            int number = (follower - 1 + i) % 3 + 1;
            var proxy = resources.add(
                    new FaultProxy(serve(cluster.node(number), "localhost:0").address()));
            proxy.faults(request -> {
                if (request.bodyBytes() > 1_000) {
                    lastUsed.set(number);
                }
                return Fault.NONE;
            });
            addresses.add(proxy.address());
        }
        RaftQueue<String> queue = jobs(resources.add(Loopback.connect(addresses.toArray(String[]::new))));

        await().until(() -> queue.send("m".repeat(1_000)) > 0 && lastUsed.get() == cluster.leader());
    }

    /** A node of another cluster takes over the only address that a client has used so far. */
    @Test
    void theClientFindsItsClusterAtAnotherAddress() {
        var taken = new AtomicBoolean();
        try (var clusters = new ReplaceableCluster();
                StubServer first = StubServer.withRule((connection, request) -> StubServer.forward(
                        (taken.get() ? clusters.replacement : clusters.original).http.address(), request));
                // Until then it fails, or it would serve the client's search for the leader.
                StubServer second = StubServer.withRule((connection, request) -> taken.get()
                        ? StubServer.forward(clusters.original.http.address(), request)
                        : StubServer.proxyResponse(502));
                RaftQueueClient client = WritePath.CALLER.connect(Clock.SYSTEM, first.address(), second.address())) {
            var jobs = jobs(client);
            jobs.send("before");
            taken.set(true);
            jobs.send("after");

            assertThat(jobs(clusters.original.node).size()).isEqualTo(2);
        }
    }
}
