package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FaultProxy.Fault;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a client of three nodes that crash and restart, on a network that drops every tenth response. */
@Tag("gate")
class ClientFaultToleranceTest {
    private static final int NODES = 3;

    @TempDir
    Path directory;

    private ClusterFixture cluster;
    private List<Integer> ports;
    private final HttpAdapter[] http = new HttpAdapter[NODES];
    private final List<FaultProxy> network = new ArrayList<>();
    private RaftQueueClient client;

    @BeforeEach
    void start() throws IOException {
        cluster = ClusterFixture.started(directory, NODES);
        ports = FreePorts.of(NODES);
        for (int node = 1; node <= NODES; node++) {
            serve(node);
            network.add(new FaultProxy("localhost:" + ports.get(node - 1)).every(10, Fault.LOSE_RESPONSE));
        }
        client = RaftQueueClient.builder()
                .to(network.stream().map(FaultProxy::address).toArray(String[]::new))
                .timeout(Duration.ofSeconds(60))
                .open();
    }

    private void serve(int node) {
        http[node - 1] = HttpAdapter.builder(cluster.node(node))
                .address("localhost:" + ports.get(node - 1))
                .start();
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        for (HttpAdapter endpoint : http) {
            endpoint.close();
        }
        for (FaultProxy endpoint : network) {
            endpoint.close();
        }
        cluster.close();
    }

    private void killAndRestart(int node) {
        cluster.kill(node);
        http[node - 1].close();
        cluster.awaitLeader();
        cluster.start(node);
        serve(node);
    }

    private RaftQueue<String> queue() {
        return client.queue("orders", PayloadCodec.string());
    }

    @Test
    void eachSendIsStoredOnceAndInOrder() {
        List<String> sent = IntStream.range(0, 3_000).mapToObj(i -> "m" + i).toList();
        var inFlight = new ArrayDeque<CompletableFuture<Long>>();
        for (int i = 0; i < sent.size(); i++) {
            if (i % 1_000 == 500) {
                killAndRestart(i < 1_000 ? cluster.awaitLeader() : 1 + i / 1_000);
            }
            inFlight.add(queue().sendAsync(sent.get(i)));
            if (inFlight.size() > 20) {
                inFlight.remove().join();
            }
        }
        inFlight.forEach(CompletableFuture::join);

        assertThat(network.stream()
                        .mapToInt(endpoint -> endpoint.count(Fault.LOSE_RESPONSE))
                        .sum())
                .isPositive();
        List<String> stored = cluster.queue(cluster.awaitLeader()).browse(10_000).stream()
                .map(message -> message.payload())
                .toList();
        assertThat(stored).isEqualTo(sent);
    }

    @Test
    void eachMessageIsTakenOnceAndHandledAtLeastOnce() throws InterruptedException {
        Set<String> sent =
                new TreeSet<>(IntStream.range(0, 600).mapToObj(i -> "m" + i).toList());
        cluster.queue(1).sendAll(sent);
        List<String> taken = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            if (i == 150) {
                killAndRestart(cluster.awaitLeader());
            }
            taken.add(queue().take());
        }
        assertThat(taken).doesNotHaveDuplicates();

        Set<String> handled = ConcurrentHashMap.newKeySet();
        try (Worker worker = queue().subscribe(8, delivery -> handled.add(delivery.payload()))) {
            await().atMost(Duration.ofSeconds(90)).until(() -> handled.size() + taken.size() == sent.size());
            killAndRestart(cluster.awaitLeader());
            await().atMost(Duration.ofSeconds(90)).until(() -> queue().size() == 0);
            await().until(() -> worker.running() == 0);
        }
        handled.addAll(taken);
        assertThat(handled).isEqualTo(sent);
    }
}
