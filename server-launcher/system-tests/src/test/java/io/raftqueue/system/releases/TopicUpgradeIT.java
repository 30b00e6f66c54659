package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Subscription;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Topics during and after a rolling upgrade from the last release without them, and with the client of that release. */
@Tag("slow")
class TopicUpgradeIT {
    @RegisterExtension
    final Processes processes = new Processes();

    private final Path released = ReleasedJars.of("2b8e069f");
    private ThreeNodeCluster cluster;

    @Test
    void subscribingIsRefusedByNameUntilAllNodesHaveTopics() throws Exception {
        cluster = new ThreeNodeCluster(processes);
        cluster.start(0);
        cluster.start(1);
        cluster.start(2, released);
        cluster.awaitFormed();
        assertRefused(0);
        assertRefused(2);

        try (RaftQueueClient client = connect(0)) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            RaftQueue<String> busy = client.queue("busy", String.class);
            busy.send("job");
            busy.lease().ack();

            assertThat(cluster.node(2).terminate()).isZero();
            cluster.start(2);
            cluster.awaitFormed();
            await().atMost(NodeProcess.TIMEOUT)
                    .ignoreException(NoLeaderException.class)
                    .untilAsserted(() -> orders.addSubscription(Subscription.of("billing")));
            assertThatThrownBy(() -> busy.addSubscription(Subscription.of("billing")))
                    .as("it had a consumer before the upgrade")
                    .hasMessageContaining("is in use");
            assertThat(payloads(orders)).containsExactly("stored", "stored");
            assertReleasedClientPublishes(client);
        }
    }

    private RaftQueueClient connect(int node) {
        return RaftQueueClient.builder()
                .to(cluster.httpAddress(node))
                .timeout(NodeProcess.TIMEOUT.multipliedBy(10))
                .open();
    }

    /** The first call is queued before the client knows the cluster. */
    private void assertRefused(int node) {
        try (RaftQueueClient client = connect(node)) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            for (int call = 0; call < 2; call++) {
                assertThatThrownBy(() -> orders.addSubscription(Subscription.of("billing")))
                        .isInstanceOf(NoLeaderException.class)
                        .hasMessageContaining("has topics");
            }
            assertThat(orders.subscriptions()).isEmpty();
            orders.send("stored");
        }
    }

    private void assertReleasedClientPublishes(RaftQueueClient client) throws Exception {
        RaftQueue<String> billing = client.queue("billing", String.class);
        client.queue("orders", String.class).addSubscription(Subscription.of("email"));
        billing.changeSettings(Map.of("maxMessages", "4", "maxMessageBytes", "100"));
        NodeProcess publisher =
                processes.start(cluster.httpAddress(1), Launch.plain().running(Publisher.class, released));
        assertThat(publisher.awaitExit()).as(publisher::toString).isZero();

        List<String> lines = publisher.out();
        assertThat(lines).hasSize(6).startsWith("library " + released.toRealPath());
        assertThat(lines.subList(1, 5))
                .allSatisfy(line ->
                        assertThat(line).startsWith("QueueFullException").contains("subscriber billing"));
        assertThat(lines.get(5)).startsWith("MessageTooLargeException").contains("subscriber billing");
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
            var library = RaftQueue.class.getProtectionDomain().getCodeSource().getLocation();
            System.out.println("library " + Path.of(library.toURI()).toRealPath());
            try (RaftQueueClient client = RaftQueueClient.builder()
                    .to("http://" + args[0])
                    .timeout(Duration.ofMinutes(1))
                    .open()) {
                RaftQueue<String> orders = client.queue("orders", String.class);
                RaftQueue<String> other = client.queue("other", String.class);
                orders.send("one");
                orders.sendAll(List.of("two", "three"));
                client.sendAtomically(sends -> sends.send(other, "beside").send(orders, "four"));
                printRefusal(() -> orders.send("five"));
                printRefusal(() -> orders.sendAll(List.of("five", "six")));
                printRefusal(() -> client.sendAtomically(sends -> sends.send(orders, "five")));
                printRefusal(() ->
                        client.sendAtomically(sends -> sends.send(other, "lost").send(orders, "five")));
                printRefusal(() -> orders.send("x".repeat(200)));
            }
        }

        private static void printRefusal(Runnable send) {
            try {
                send.run();
            } catch (RaftQueueException refused) {
                System.out.println(refused.getClass().getSimpleName() + ": " + refused.getMessage());
            }
        }
    }
}
