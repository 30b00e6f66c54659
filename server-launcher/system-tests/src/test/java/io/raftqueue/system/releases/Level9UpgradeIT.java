package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.TenantStatus;
import io.raftqueue.Worker;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ReleasedJars;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tenants, topics and outcomes during and after a rolling upgrade from the last release without them, and with the client of that
 * release. They share a cluster to save time, and each has its own queues.
 */
@Tag("slow")
class Level9UpgradeIT extends ReleaseFixture {
    private static final String NO_TENANTS = "has tenants";
    private static final SendOptions ACME = SendOptions.none().tenant("acme");
    private static final Map<String, String> KEEP = Map.of("keepOutcomes", "1h");

    private final Path released = ReleasedJars.of("2b8e069f");

    @Test
    void eachFeatureIsRefusedByNameUntilAllNodesHaveIt() throws Exception {
        cluster.startAllWith(released, 0, 1, 2);
        assertTenantsAreRefused(2);

        cluster.upgrade(0);
        assertTenantsAreRefused(0);
        assertTenantsAreRefused(2);
        Response refused = cluster.node(0).post("/queues/orders/messages?tenant=acme", "1");
        assertThat(refused.status()).isEqualTo(503);
        assertThat(refused.detail()).contains(NO_TENANTS);
        NodeProcess set = processes.start("set orders tenantMaxLeased=1 --server=" + cluster.httpAddress(0));
        assertThat(set.awaitExit()).isNotZero();
        assertThat(String.join("\n", set.err())).contains(NO_TENANTS);

        try (RaftQueueClient client = connect(0)) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            assertThat(orders.purge()).as("only the ordinary sends").isEqualTo(6);

            cluster.upgrade(1);
            cluster.lead(0); // a leader that has the features itself
            assertTopicsAreRefused(0);
            assertTopicsAreRefused(2);
            assertOutcomesAreRefused(0);
            long early = assertOutcomesAreRefused(2);

            cluster.upgrade(2); // its exit code shows that it could read every entry
            onceSupported(() -> assertThat(orders.send("a1", ACME)).isPositive());
            assertReleasedClientForwards(client);
            assertUnusedQueueBecomesATopic(client);
            assertReleasedClientPublishes(client);
            assertReleasedClientLeavesOutcomes(client, early);
        }
    }

    /** The first calls are queued before the client knows the cluster. */
    private void assertTenantsAreRefused(int node) {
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
                        .withMessageContaining(NO_TENANTS);
                assertThat(sends.get(i + 1)).succeedsWithin(NodeProcess.TIMEOUT);
            }
            assertThatThrownBy(() -> orders.send("later", ACME)).hasMessageContaining(NO_TENANTS);
            assertThatThrownBy(() -> orders.changeSettings(Map.of("tenantMaxLeased", "1")))
                    .hasMessageContaining(NO_TENANTS);
            assertThatThrownBy(() -> orders.purgeTenant("acme")).hasMessageContaining(NO_TENANTS);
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

    /** The first call is queued before the client knows the cluster. */
    private void assertTopicsAreRefused(int node) {
        try (RaftQueueClient client = connect(node)) {
            RaftQueue<String> events = client.queue("events", String.class);
            for (int call = 0; call < 2; call++) {
                assertThatThrownBy(() -> events.addSubscription(Subscription.of("billing")))
                        .isInstanceOf(NoLeaderException.class)
                        .hasMessageContaining("has topics");
            }
            assertThat(events.subscriptions()).isEmpty();
            events.send("stored");
        }
    }

    private static void assertUnusedQueueBecomesATopic(RaftQueueClient client) throws InterruptedException {
        RaftQueue<String> events = client.queue("events", String.class);
        onceSupported(() -> events.addSubscription(Subscription.of("billing")));
        assertThatThrownBy(() -> client.queue("jobs", String.class).addSubscription(Subscription.of("billing")))
                .as("it had a consumer before the upgrade")
                .hasMessageContaining("is in use");
        assertThat(payloads(events)).containsExactly("stored", "stored");
    }

    private void assertReleasedClientPublishes(RaftQueueClient client) throws Exception {
        RaftQueue<String> billing = client.queue("billing", String.class);
        client.queue("events", String.class).addSubscription(Subscription.of("email"));
        billing.changeSettings(Map.of("maxMessages", "4", "maxMessageBytes", "100"));
        List<String> lines = outputOf(startProgram(Publisher.class, released, 1), released);
        assertThat(lines).hasSize(5);
        assertThat(lines.subList(0, 4))
                .allSatisfy(line ->
                        assertThat(line).startsWith("QueueFullException").contains("subscriber billing"));
        assertThat(lines.get(4)).startsWith("MessageTooLargeException").contains("subscriber billing");
        assertThat(payloads(billing)).containsExactly("one", "two", "three", "four");
        assertThat(payloads(client.queue("email", String.class))).containsExactly("one", "two", "three", "four");
        assertThat(payloads(client.queue("other", String.class))).containsExactly("beside");
    }

    private static List<String> payloads(RaftQueue<String> queue) throws InterruptedException {
        return queue.poll(9, Duration.ZERO).stream().map(Message::payload).toList();
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class Publisher {
        private Publisher() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> events = client.queue("events", String.class);
                RaftQueue<String> other = client.queue("other", String.class);
                suspendStatsRefresh(client, "events", "other");
                events.send("one");
                events.sendAll(List.of("two", "three"));
                client.sendAtomically(sends -> sends.send(other, "beside").send(events, "four"));
                printRefusal(() -> events.send("five"));
                printRefusal(() -> events.sendAll(List.of("five", "six")));
                printRefusal(() -> client.sendAtomically(sends -> sends.send(events, "five")));
                printRefusal(() ->
                        client.sendAtomically(sends -> sends.send(other, "lost").send(events, "five")));
                printRefusal(() -> events.send("x".repeat(200)));
            }
        }

        /**
         * This release quotes the status line of its latest response in a refusal. A background refresh of the stats can
         * replace that line first, so the queues are marked as being refreshed already.
         */
        @SuppressWarnings("unchecked")
        private static void suspendStatsRefresh(RaftQueueClient client, String... queues)
                throws ReflectiveOperationException {
            ((Set<String>) field(field(client, "replica"), "refreshing")).addAll(List.of(queues));
        }

        private static Object field(Object owner, String name) throws ReflectiveOperationException {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        }

        private static void printRefusal(Runnable send) {
            try {
                send.run();
            } catch (RaftQueueException refused) {
                System.out.println(refused.getClass().getSimpleName() + ": " + refused.getMessage());
            }
        }
    }

    /** The first call is queued before the client knows the cluster. Returns the id of a job that was done meanwhile. */
    private long assertOutcomesAreRefused(int node) throws InterruptedException {
        try (RaftQueueClient client = connect(node)) {
            RaftQueue<String> jobs = client.queue("jobs", String.class);
            for (int call = 0; call < 2; call++) {
                assertThatThrownBy(() -> jobs.changeSettings(KEEP))
                        .isInstanceOf(NoLeaderException.class)
                        .hasMessageContaining("has outcomes");
            }
            long id = jobs.send("job");
            Delivery<String> job = jobs.lease();
            job.setResult("discarded");
            job.ack();
            assertThatThrownBy(() -> jobs.outcome(id)).hasMessageContaining("has outcomes");
            return id;
        }
    }

    private void assertReleasedClientLeavesOutcomes(RaftQueueClient client, long early) throws Exception {
        RaftQueue<String> jobs = client.queue("jobs", String.class);
        onceSupported(() -> jobs.changeSettings(KEEP));
        assertThat(jobs.outcome(early).state()).isEqualTo(State.UNKNOWN);

        List<Long> ids = jobs.sendAll(List.of("acked", "rejected", "taken", "left"));
        assertThat(outputOf(startProgram(Consumer.class, released, 1), released))
                .containsExactly("2 wait");
        assertThat(ids)
                .map(id -> jobs.outcome(id).state())
                .containsExactly(State.DONE, State.DEAD, State.TAKEN, State.READY);
        assertThat(jobs.settings()).containsAllEntriesOf(KEEP).containsEntry("maxMessages", "9");
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class Consumer {
        private Consumer() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> jobs = client.queue("jobs", String.class);
                jobs.configure(settings -> settings.maxMessages(9));
                jobs.lease().ack();
                jobs.lease().reject("no");
                jobs.take();
                jobs.send("more");
                System.out.println(jobs.size() + " wait");
            }
        }
    }
}
