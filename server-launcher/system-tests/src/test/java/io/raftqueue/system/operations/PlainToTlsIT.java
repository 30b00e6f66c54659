package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Migrates a running cluster to TLS and tokens with two rolling restarts, and back with two more, while clients send.
 */
@Tag("campaign")
class PlainToTlsIT {
    private static final int NODES = 3;
    private static final int SENDERS = 3;
    private static final int MIN_SENDS_PER_RESTART = 20;

    @RegisterExtension
    final Processes processes = new Processes();

    private final List<HostPort> http = new ArrayList<>();
    private final NodeProcess[] nodes = new NodeProcess[NODES];
    private String members = "";

    /** The current client. Nodes support its protocol both before and after each restart. */
    private final AtomicReference<NodeClient> client = new AtomicReference<>(new NodeClient(Duration.ofSeconds(10)));

    private final AtomicInteger numbers = new AtomicInteger();
    private final Set<Integer> stored = new ConcurrentSkipListSet<>();
    private final List<String> failures = Collections.synchronizedList(new ArrayList<>());
    private volatile boolean done;

    @Test
    void noSendFailsAndAllNodesAgree() throws Exception {
        assertThat(processes
                        .start("certs -cluster=shop node01=localhost node02=localhost node03=localhost")
                        .awaitExit())
                .isZero();
        NodeProcess token = processes.start("token ops admin");
        assertThat(token.awaitExit()).isZero();
        members = IntStream.range(0, NODES)
                .mapToObj(i -> id(i) + "=localhost:" + processes.freePort())
                .collect(Collectors.joining(","));
        for (int i = 0; i < NODES; i++) {
            http.add(new HostPort("localhost", processes.freePort()));
            start(i, "");
        }
        awaitReady();
        NodeClient plain = client.get();
        var secure = new NodeClient(
                Duration.ofSeconds(10),
                new ClientCredentials(
                        processes.directory().resolve("certs/ca.pem"),
                        token.out().get(0)));
        List<Thread> senders = IntStream.range(0, SENDERS)
                .mapToObj(i -> new Thread(() -> send(i), "sender" + i))
                .toList();
        senders.forEach(Thread::start);
        try {
            restartAll(" -tls=certs -access=access.txt -tls-mode=prefer");
            client.set(secure);
            restartAll(" -tls=certs -access=access.txt");
            assertThat(plain.post(http.get(0), "/queues/orders/messages", "0").status())
                    .isEqualTo(400);
            restartAll(" -tls=certs -access=access.txt -tls-mode=prefer");
            client.set(plain);
            restartAll("");
        } finally {
            done = true;
            for (Thread sender : senders) {
                sender.join();
            }
        }

        assertThat(failures).isEmpty();
        await("equal state").atMost(NodeProcess.TIMEOUT).until(this::haveEqualState);
        assertThat(drain()).containsExactlyElementsOf(stored);
    }

    private static String id(int node) {
        return "node0" + (node + 1);
    }

    private void start(int node, String protection) {
        nodes[node] = processes.start("-id=%s -dir=./tmp/%s -members=%s -haddr=%s%s"
                .formatted(id(node), id(node), members, http.get(node), protection));
    }

    /** Performs a rolling restart as documented: each node is ready before the next is stopped. */
    private void restartAll(String protection) throws Exception {
        for (int node = 0; node < NODES; node++) {
            assertThat(nodes[node].terminate()).isZero();
            start(node, protection);
            awaitReady();
            int before = stored.size();
            await("sends continue")
                    .atMost(NodeProcess.TIMEOUT)
                    .until(() -> stored.size() >= before + MIN_SENDS_PER_RESTART);
        }
    }

    private void awaitReady() {
        await("all ready").atMost(NodeProcess.TIMEOUT).until(() -> {
            for (HostPort node : http) {
                try {
                    if (client.get().get(node, "/readyz").status() != 200) {
                        return false;
                    }
                } catch (IOException notUpYet) {
                    return false;
                }
            }
            return true;
        });
    }

    /** Like a client that knows all nodes, retries on the next node with the same idempotency key. */
    private void send(int sender) {
        try {
            while (!done) {
                int number = numbers.incrementAndGet();
                long end = System.nanoTime() + NodeProcess.TIMEOUT.toNanos();
                String result = "none";
                for (int node = sender; !result.startsWith("201"); node++) {
                    try {
                        NodeClient.Response response = client.get()
                                .post(
                                        http.get(node % NODES),
                                        "/queues/orders/messages:batch",
                                        "{\"messages\":[{\"payload\":%d,\"key\":\"%d\"}]}".formatted(number, number));
                        result = response.status() + " " + response.body();
                    } catch (IOException e) {
                        result = NodeClient.reason(e);
                    }
                    if (System.nanoTime() - end > 0) {
                        failures.add(number + ": " + result);
                        return;
                    }
                }
                stored.add(number);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean haveEqualState() throws Exception {
        var states = new TreeSet<String>();
        for (HostPort node : http) {
            JsonNode stats = client.get().get(node, "/stats").json();
            states.add(stats.path("state_hash_index").asText() + " "
                    + stats.path("state_hash").asText());
        }
        return states.size() == 1;
    }

    private List<Integer> drain() throws Exception {
        var all = new ArrayList<Integer>();
        while (true) {
            NodeClient.Response result = client.get().post(http.get(0), "/queues/orders/receive?max=100", "");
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
