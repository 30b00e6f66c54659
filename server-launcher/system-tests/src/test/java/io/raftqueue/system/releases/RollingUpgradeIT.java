package io.raftqueue.system.releases;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.released.Releases;
import io.raftqueue.released.ReleasesSince;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeCluster;
import io.raftqueue.system.traffic.LongPollClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * Upgrades the nodes of a released jar to this build one at a time, while clients of every node send, take and
 * long-poll. Where the formats allow it, it then rolls them back in the same way.
 */
@Tag("compatibility")
class RollingUpgradeIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @ParameterizedTest
    @ReleasesSince(value = "363b94c", live = true)
    void nothingIsLostAndAllNodesServe(String release) throws Exception {
        var cluster = new ThreeNodeCluster(processes);
        upgrade(processes, cluster, release, Releases.since("2b8e069f").contains(release));
        assertNoWarnings(cluster);
        if (Releases.since("dbcc26be").contains(release)) {
            rollBack(cluster, release);
        }
    }

    /** Returns an upgraded cluster to a release with the same formats. Messages wait in this build's snapshots and log meanwhile. */
    private void rollBack(ThreeNodeCluster cluster, String release) throws Exception {
        LongPollClients clients = processes.register(LongPollClients.start(cluster, 2));
        List<String> backlog = new ArrayList<>();
        for (int node = 0; node < 3; node++) {
            backlog.add(sendToBacklog(cluster.node(node), "in snapshot " + node));
            assertThat(cluster.node(node).post("/snapshot", "").status()).isEqualTo(204);
            backlog.add(sendToBacklog(cluster.node(node), "after snapshot " + node));
            clients.awaitServed(node, 100, release);
            assertThat(cluster.node(node).terminate()).isZero();
            clients.onNodeStopped(node);
            cluster.start(node, ReleasedJars.of(release));
            cluster.awaitFormed();
        }
        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
            assertThat(cluster.node(node).get("/queues/backlog/messages").json().findValuesAsText("payload"))
                    .isEqualTo(backlog);
        }

        assertThat(clients.drainAndCheck(0)).isEmpty();
    }

    private static String sendToBacklog(NodeProcess node, String payload) throws Exception {
        assertThat(node.post("/queues/backlog/messages", payload).status()).isEqualTo(201);
        return payload;
    }

    @ParameterizedTest
    @ReleasesSince(value = "2b8e069f", live = true)
    void aClusterOnTheShippedJGroupsStackUpgrades(String release) throws Exception {
        var cluster = new ThreeNodeCluster(processes);
        for (int node = 0; node < 3; node++) {
            cluster.environment(node, Map.of("RAFTQUEUE_ENGINE", "jgroups-raft"));
        }
        upgrade(processes, cluster, release, true);
        assertNoWarnings(cluster);
        assertThat(cluster.node(0).stat("engine")).isEqualTo("jgroups-raft");
    }

    /** @param alternatesLeaders whether a new node leads two old ones, and then an old node two new ones */
    static void upgrade(Processes processes, ThreeNodeCluster cluster, String release, boolean alternatesLeaders)
            throws Exception {
        Path jar = ReleasedJars.of(release);
        for (int node = 0; node < 3; node++) {
            cluster.start(node, jar);
        }
        cluster.awaitFormed();
        cluster.send(0, "0"); // creates the queue
        assertThat(cluster.receive(0)).isEqualTo("0");
        LongPollClients clients = processes.register(LongPollClients.start(cluster, 1));

        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
            assertThat(cluster.node(node).terminate()).isZero();
            clients.onNodeStopped(node);
            cluster.start(node);
            cluster.awaitFormed();
            if (alternatesLeaders && node < 2) {
                cluster.lead(node == 0 ? 0 : 2);
            }
        }
        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
        }

        assertThat(clients.drainAndCheck(0)).isEmpty();
    }

    private static void assertNoWarnings(ThreeNodeCluster cluster) {
        for (int node = 0; node < 3; node++) {
            assertThat(cluster.node(node).warnings()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void workersKeepTheOrderAndLeaseRunsOnlyAfterTheUpgrade() throws Exception {
        var cluster = new ThreeNodeCluster(processes);
        for (int node = 0; node < 3; node++) {
            cluster.start(node, ReleasedJars.of("740f17c7"));
        }
        cluster.awaitFormed();
        try (RaftQueueClient client = RaftQueueClient.builder()
                .to(cluster.httpAddress(0), cluster.httpAddress(1), cluster.httpAddress(2))
                .timeout(NodeProcess.TIMEOUT)
                .open()) {
            var single = new OrderedWorker(client.queue("single", Integer.class).pipelined(), 0);
            var grouped =
                    new OrderedWorker(client.queue("grouped", Integer.class).pipelined(), 2);
            var plain = new OrderedWorker(client.queue("plain", Integer.class), 2);
            List<OrderedWorker> workers = List.of(single, grouped, plain);

            for (int node = 0; node < 3; node++) {
                for (OrderedWorker worker : workers) {
                    assertThat(worker.leasesAhead(cluster.node(node))).isFalse();
                }
                workers.forEach(OrderedWorker::send);
                assertThat(cluster.node(node).terminate()).isZero();
                cluster.start(node);
                cluster.awaitFormed();
            }

            for (OrderedWorker worker : List.of(single, grouped)) {
                await().pollInSameThread().atMost(NodeProcess.TIMEOUT).until(() -> worker.leasesAhead(cluster.node(0)));
            }
            assertThat(plain.leasesAhead(cluster.node(0))).isFalse();
        }
    }

    /** A worker for numbered messages, some of which fail once. It has one handler if they have no groups. */
    private static final class OrderedWorker {
        private static final int MESSAGES_PER_SEND = 100;

        private final RaftQueue<Integer> queue;
        private final int groups;
        private final int sequences;

        /** By group, in the order in which they succeeded. */
        private final Map<Integer, List<Integer>> succeeded = new HashMap<>();

        private int sent;

        OrderedWorker(RaftQueue<Integer> queue, int groups) {
            this.queue = queue;
            this.groups = groups;
            this.sequences = Math.max(1, groups);
            queue.configure(settings -> settings.lease(Duration.ofHours(1)).retryDelay(Duration.ZERO));
            queue.subscribe(groups == 0 ? 1 : 2 * groups, this::handle);
        }

        private void handle(Delivery<Integer> delivery) {
            int number = delivery.payload();
            if (number % 47 == 20 && delivery.deliveryCount() == 1) {
                delivery.nack();
            } else {
                record(number);
            }
        }

        private synchronized void record(int number) {
            succeeded
                    .computeIfAbsent(number % sequences, group -> new ArrayList<>())
                    .add(number);
        }

        void send() {
            queue.sendAll(
                    IntStream.range(sent, sent + MESSAGES_PER_SEND).boxed().toList(),
                    number -> groups == 0
                            ? SendOptions.none()
                            : SendOptions.none().group("g" + number % groups));
            sent += MESSAGES_PER_SEND;
        }

        /** Sends more messages, checks that all succeed once and in order, and returns whether it saw a run leased. */
        boolean leasesAhead(NodeProcess node) {
            send();
            var mostLeased = new AtomicLong();
            await().pollInterval(Duration.ofMillis(2))
                    .atMost(NodeProcess.TIMEOUT)
                    .until(() -> {
                        JsonNode stats = node.get("/queues/" + queue.name()).json();
                        mostLeased.accumulateAndGet(stats.path("leased").asLong(), Math::max);
                        return stats.path("acked").asLong() == sent;
                    });
            checkOrder();
            return mostLeased.get() > sequences;
        }

        private synchronized void checkOrder() {
            assertThat(succeeded)
                    .as(queue.name())
                    .isEqualTo(IntStream.range(0, sent).boxed().collect(groupingBy(number -> number % sequences)));
        }
    }
}
