package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.TenantStatus;
import io.raftqueue.Worker;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ReleasedJars;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tenants during and after a rolling upgrade from the last release without them, and with the client of that release. */
@Tag("slow")
class TenantUpgradeIT extends ReleaseFixture {
    private static final String REFUSAL = "has tenants";
    private static final SendOptions ACME = SendOptions.none().tenant("acme");

    private final Path released = ReleasedJars.of("2b8e069f");

    @Test
    void tenantsAreRefusedByNameUntilAllNodesHaveThem() throws Exception {
        cluster.startAllWith(released, 0, 1, 2);
        assertClientIsRefused(2);

        cluster.upgrade(0);
        assertClientIsRefused(0);
        assertClientIsRefused(2);
        Response refused = cluster.node(0).post("/queues/orders/messages?tenant=acme", "1");
        assertThat(refused.status()).isEqualTo(503);
        assertThat(refused.detail()).contains(REFUSAL);
        NodeProcess set = processes.start("set orders tenantMaxLeased=1 --server=" + cluster.httpAddress(0));
        assertThat(set.awaitExit()).isNotZero();
        assertThat(String.join("\n", set.err())).contains(REFUSAL);

        try (RaftQueueClient client = connect(0)) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            assertThat(orders.purge()).as("only the ordinary sends").isEqualTo(6);
            cluster.upgrade(1);
            cluster.upgrade(2);

            onceSupported(() -> assertThat(orders.send("a1", ACME)).isPositive());
            assertReleasedClientForwards(client);
        }
    }

    /** The first calls are queued before the client knows the cluster. */
    private void assertClientIsRefused(int node) {
        try (RaftQueueClient client = connect(node)) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            List<CompletableFuture<Long>> sends = List.of(
                    orders.sendAsync("first call", ACME),
                    orders.sendAsync("ordinary"),
                    orders.sendAsync("between", ACME),
                    orders.sendAsync("ordinary"));

            for (int i = 0; i < sends.size(); i += 2) {
                assertThat(sends.get(i))
                        .failsWithin(NodeProcess.TIMEOUT)
                        .withThrowableOfType(ExecutionException.class)
                        .havingCause()
                        .isInstanceOf(NoLeaderException.class)
                        .withMessageContaining(REFUSAL);
                assertThat(sends.get(i + 1)).succeedsWithin(NodeProcess.TIMEOUT);
            }
            assertThatThrownBy(() -> orders.send("later", ACME)).hasMessageContaining(REFUSAL);
            assertThatThrownBy(() -> orders.changeSettings(Map.of("tenantMaxLeased", "1")))
                    .hasMessageContaining(REFUSAL);
            assertThatThrownBy(() -> orders.purgeTenant("acme")).hasMessageContaining(REFUSAL);
            assertThat(orders.tenants(9)).isEmpty();
            assertThat(orders.deadLetters().redrives())
                    .as("the client has not fallen back to the first protocol")
                    .isEmpty();
        }
    }

    private void assertReleasedClientForwards(RaftQueueClient client) throws Exception {
        RaftQueue<String> orders = client.queue("orders", String.class);
        RaftQueue<String> copies = client.queue("copies", String.class);
        orders.changeSettings(Map.of("tenantRateLimit", "1/h"));
        orders.sendAll(List.of("a2", "a3"), payload -> ACME);
        orders.sendAll(List.of("b1", "b2"), payload -> SendOptions.none().tenant("bolt"));

        NodeProcess forwarder = startProgram(Forwarder.class, released, 1);
        eventually().until(() -> copies.size() == 2);

        // Its probes and long polls take about one request a second.
        long before = responses(cluster.node(1));
        long start = System.nanoTime();
        await().during(Duration.ofSeconds(3))
                .pollInterval(Duration.ofMillis(500))
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> copies.size() == 2);
        assertThat(responses(cluster.node(1)) - before)
                .isLessThan(10 + 2 * Duration.ofNanos(System.nanoTime() - start).toSeconds());

        orders.changeSettings(Map.of("tenantRateLimit", ""));
        assertThat(outputOf(forwarder, released)).isEmpty();
        assertThat(copies.tenants(9)).extracting(TenantStatus::name).containsExactly("acme", "bolt");
        assertThat(copies.poll(9, Duration.ZERO))
                .extracting(message -> message.tenant() + " " + message.payload())
                .containsExactly("acme a1", "bolt b1", "acme a2", "bolt b2", "acme a3");
    }

    private static long responses(NodeProcess node) throws IOException, InterruptedException {
        long count = node.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith("raftqueue_http_responses_total{"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
        assertThat(count).isPositive();
        return count;
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class Forwarder {
        private Forwarder() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> copies = client.queue("copies", String.class);
                var forwarded = new CountDownLatch(5);
                try (Worker worker = client.queue("orders", String.class).subscribe(1, delivery -> {
                    var options =
                            new SendOptions(null, delivery.message().headers(), null, null, null, 0, null, false, null);
                    delivery.ack(sends -> sends.send(copies, delivery.payload(), options));
                    forwarded.countDown();
                })) {
                    forwarded.await();
                }
            }
        }
    }
}
