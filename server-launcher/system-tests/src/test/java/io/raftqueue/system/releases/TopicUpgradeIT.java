package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Subscription;
import io.raftqueue.system.harness.ReleasedJars;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Topics during and after a rolling upgrade from the last release without them, and with the client of that release. */
@Tag("slow")
class TopicUpgradeIT extends ReleaseFixture {

    private final Path released = ReleasedJars.of("2b8e069f");

    @Test
    void subscribingIsRefusedByNameUntilAllNodesHaveTopics() throws Exception {
        cluster.startAllWith(released, 2);
        assertRefused(0);
        assertRefused(2);

        try (RaftQueueClient client = connect(0)) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            RaftQueue<String> busy = client.queue("busy", String.class);
            busy.send("job");
            busy.lease().ack();

            cluster.upgrade(2);
            onceSupported(() -> orders.addSubscription(Subscription.of("billing")));
            assertThatThrownBy(() -> busy.addSubscription(Subscription.of("billing")))
                    .as("it had a consumer before the upgrade")
                    .hasMessageContaining("is in use");
            assertThat(payloads(orders)).containsExactly("stored", "stored");
            assertReleasedClientPublishes(client);
        }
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
