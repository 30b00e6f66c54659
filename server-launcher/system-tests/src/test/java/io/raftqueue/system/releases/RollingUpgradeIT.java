package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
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
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.traffic.LongPollClients;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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
import org.junit.jupiter.params.ParameterizedTest;

/**
 * Upgrades the nodes of a released jar to this build one at a time, while clients of every node send, take and
 * long-poll. Where the formats allow it, it then rolls them back in the same way.
 */
@Tag("compatibility")
class RollingUpgradeIT extends ReleaseFixture {

    @ParameterizedTest
    @ReleasesSince(value = "363b94c", live = true)
    void nothingIsLostAndAllNodesServe(String release) throws Exception {
        upgradeUnderLoad(release, Releases.since("2b8e069f").contains(release));
        assertNoWarnings();
        if (Releases.since("dbcc26be").contains(release)) {
            rollBack(release);
        }
    }

    /** Returns an upgraded cluster to a release with the same formats. Messages wait in this build's snapshots and log meanwhile. */
    private void rollBack(String release) throws Exception {
        LongPollClients clients = processes.register(LongPollClients.start(cluster, 2, false));
        List<String> backlog = new ArrayList<>();
        for (int node = 0; node < 3; node++) {
            backlog.add(sendToBacklog(cluster.node(node), "in snapshot " + node));
            cluster.node(node).snapshot();
            backlog.add(sendToBacklog(cluster.node(node), "after snapshot " + node));
            clients.awaitServed(node, 100, release);
            cluster.stop(node);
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
        assertStatus(201, node.post("/queues/backlog/messages", payload));
        return payload;
    }

    @ParameterizedTest
    @ReleasesSince(value = "2b8e069f", live = true)
    void aClusterOnTheShippedJGroupsStackUpgrades(String release) throws Exception {
        cluster.environment(Map.of("RAFTQUEUE_ENGINE", "jgroups-raft"));
        upgradeUnderLoad(release, true);
        assertNoWarnings();
        assertThat(cluster.node(0).stat("engine")).isEqualTo("jgroups-raft");
    }

    private void assertNoWarnings() {
        for (int node = 0; node < 3; node++) {
            assertThat(cluster.node(node).warnings()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void workersKeepTheOrderAndLeaseRunsOnlyAfterTheUpgrade() throws Exception {
        cluster.startAllWith(ReleasedJars.of("740f17c7"), 0, 1, 2);
        try (RaftQueueClient client = cluster.connect()) {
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
                cluster.upgrade(node);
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

    /** Release 0.6.0 refuses a directory with missing bodies, and opens it after the repair. */
    @Test
    @Tag("slow")
    void aRollbackWaitsForTheRepair() throws Exception {
        Path release = ReleasedJars.of("2b81866c");
        cluster.startAllWith(release, 0, 1, 2);
        cluster.store(1, "the damaged message");
        for (int i = 0; i < 20; i++) {
            assertStatus(201, cluster.node(1).post("/queues/other/messages", "x".repeat(1_000_000)));
        }
        cluster.node(1).snapshot();
        cluster.stop(1);
        Path segment = cluster.directory(1).resolve("log-000000000001.seg");
        try (var bytes = new RandomAccessFile(segment.toFile(), "rw")) {
            bytes.seek(new String(Files.readAllBytes(segment), StandardCharsets.ISO_8859_1).indexOf("the damaged"));
            bytes.write('u');
        }

        NodeProcess damaged = cluster.start(1);
        eventually()
                .ignoreExceptions()
                .until(() -> damaged.get("/metrics").body().contains("\nraftqueue_missing_bodies 1\n"));
        assertThat(damaged.warnings()).anyMatch(line -> line.contains("log-000000000001.seg at offset"));
        assertThat(damaged.terminate()).isZero();
        NodeProcess refusing = cluster.start(1, release);
        assertThat(refusing.awaitExit()).isNotZero();
        assertThat(refusing.err()).anyMatch(line -> line.contains("has format 5"));

        cluster.stop(2);
        cluster.start(2);
        NodeProcess repairing = cluster.start(1);
        await().atMost(NodeProcess.TIMEOUT.multipliedBy(2))
                .until(() -> Files.readAllLines(cluster.directory(1).resolve("FORMAT"))
                        .equals(List.of("raftqueue-data 1")));
        assertThat(repairing.terminate()).isZero();
        cluster.start(1, release);
        cluster.awaitFormed();
        assertThat(cluster.drain(1)).containsExactly("the damaged message");
    }
}
