package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Migrates a running cluster to TLS and tokens with two rolling restarts, and back with two more, while clients send.
 */
@Tag("campaign")
class PlainToTlsIT extends ThreeNodeFixture {
    private static final int NODES = 3;
    private static final int SENDERS = 3;
    private static final int MIN_SENDS_PER_RESTART = 20;

    /** The current client. Nodes support its protocol both before and after each restart. */
    private final AtomicReference<NodeClient> client = new AtomicReference<>(new NodeClient(Duration.ofSeconds(10)));

    private final AtomicInteger numbers = new AtomicInteger();
    private final Set<Integer> stored = new ConcurrentSkipListSet<>();

    @Test
    void noSendFailsAndAllNodesAgree() throws Exception {
        processes.run("certs -cluster=shop node01=localhost node02=localhost node03=localhost");
        String token = processes.run("token ops admin").get(0);
        cluster.useFixedMembers();
        IntStream.range(0, NODES).forEach(cluster::start);
        awaitReady();
        NodeClient plain = client.get();
        var secure = new NodeClient(
                Duration.ofSeconds(10),
                new ClientCredentials(processes.directory().resolve("certs/ca.pem"), token));
        ClientThreads senders = processes.register(new ClientThreads());
        IntStream.range(0, SENDERS).forEach(i -> senders.repeat("sender" + i, 0, () -> send(i)));

        restartAll("-tls=certs -access=access.txt -tls-mode=prefer");
        client.set(secure);
        restartAll("-tls=certs -access=access.txt");
        assertStatus(400, plain.post(cluster.node(0).http(), "/queues/orders/messages", "0"));
        restartAll("-tls=certs -access=access.txt -tls-mode=prefer");
        client.set(plain);
        restartAll("");
        senders.stop();

        eventually("equal state")
                .until(
                        cluster::stats,
                        stats -> stats.isFormed(NODES) && stats.agreeOn("state_hash_index", "state_hash"));
        assertThat(drain()).containsExactlyElementsOf(stored);
    }

    /** Performs a rolling restart as documented: each node is ready before the next is stopped. */
    private void restartAll(String protection) throws Exception {
        for (int node = 0; node < NODES; node++) {
            cluster.stop(node);
            cluster.startWith(node, protection);
            awaitReady();
            int before = stored.size();
            eventually("sends continue").until(() -> stored.size() >= before + MIN_SENDS_PER_RESTART);
        }
    }

    private void awaitReady() {
        eventually("all ready").ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            for (int node = 0; node < NODES; node++) {
                assertStatus(200, client.get().get(cluster.node(node).http(), "/readyz"));
            }
        });
    }

    /** Like a client that knows all nodes, retries on the next node with the same idempotency key. */
    private void send(int sender) throws InterruptedException {
        int number = numbers.incrementAndGet();
        long end = System.nanoTime() + NodeProcess.TIMEOUT.toNanos();
        String result = "none";
        for (int node = sender; !result.startsWith("201"); node++) {
            try {
                NodeClient.Response response = client.get()
                        .post(
                                cluster.node(node % NODES).http(),
                                "/queues/orders/messages:batch",
                                "{\"messages\":[{\"payload\":%d,\"key\":\"%d\"}]}".formatted(number, number));
                result = response.status() + " " + response.body();
            } catch (IOException e) {
                result = NodeClient.reason(e);
            }
            assertThat(end - System.nanoTime())
                    .as("time left for %d: %s", number, result)
                    .isNotNegative();
        }
        stored.add(number);
    }

    private List<Integer> drain() throws Exception {
        var all = new ArrayList<Integer>();
        while (true) {
            NodeClient.Response result =
                    client.get().post(cluster.node(0).http(), "/queues/orders/receive?max=100", "");
            if (result.status() == 204) {
                Collections.sort(all);
                return all;
            }
            result.json()
                    .path("messages")
                    .forEach(message -> all.add(message.path("payload").asInt()));
        }
    }
}
