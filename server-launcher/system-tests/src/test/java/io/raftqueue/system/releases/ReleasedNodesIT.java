package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.released.Releases;
import io.raftqueue.released.ReleasesSince;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.system.harness.ClusterStats;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.releases.ReleasedClientsIT.Level10Program;
import io.raftqueue.system.releases.ReleasedClientsIT.Level11Program;
import io.raftqueue.system.releases.ReleasedClientsIT.Level7Program;
import io.raftqueue.system.releases.ReleasedClientsIT.Level8Program;
import io.raftqueue.system.releases.ReleasedClientsIT.Level9Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * The commands and nodes of this build work with a node of each release. The cases for one intermediate release
 * are tagged "slow", because the gate builds only the oldest and the newest jar.
 */
@Tag("compatibility")
class ReleasedNodesIT extends ReleaseFixture {

    private String http = "";

    private NodeProcess start(String release) {
        NodeProcess node = processes.startSingleNode(Launch.plain().running(ReleasedJars.of(release)));
        http = node.http().toString();
        return node;
    }

    private RaftQueueClient client() {
        return RaftQueueClient.builder().to("http://" + http).open();
    }

    private CommandRun run(String... arguments) {
        return CommandRun.against(http, arguments);
    }

    private List<String> succeeds(String... arguments) {
        CommandRun result = run(arguments);
        assertThat(result.code()).as(result::toString).isZero();
        return result.lines();
    }

    /** That release has neither leases nor messages with options. */
    @Test
    void purgeWorksAgainstFirstRelease() throws Exception {
        start("363b94c").post("/queues/orders/messages", "1");

        assertThat(succeeds("purge", "orders", "--yes")).containsExactly("{\"purged\":1}");
    }

    @ParameterizedTest
    @ReleasesSince(value = "97e8cd0", live = true)
    void commandsMoveMessages(String release) throws Exception {
        start(release);
        assertThat(succeeds("send", "orders", "1", "--key=A-1", "--group=c1", "--header=from=shop", "--ttl=1h"))
                .containsExactly("{\"id\":\"1\"}");
        Path lines = Files.write(
                processes.directory().resolve("lines"),
                IntStream.rangeClosed(2, 41).mapToObj(Integer::toString).toList());
        processes.run("import --to=orders --server=" + http, Launch.plain().withInput(lines));

        assertThat(succeeds("move", "orders", "parcels", "--max=3")).containsExactly("{\"moved\":3}");
        succeeds("work", "parcels", "--until-empty", "--parallel=2", "--", "sh", "-c", "exit 100");
        assertThat(succeeds("dead", "parcels")).hasSize(3);
        assertThat(succeeds("requeue", "parcels")).containsExactly("{\"requeued\":3}");
        assertThat(succeeds("receive", "parcels", "--wait=1m"))
                .singleElement()
                .asString()
                .endsWith("\"group\":\"c1\",\"headers\":{\"from\":\"shop\"},\"payload\":1,\"deliveryCount\":1}");
        assertThat(succeeds("receive", "parcels", "--body", "--max=9")).containsExactly("2", "3");
        assertThat(succeeds("purge", "orders", "--yes")).containsExactly("{\"purged\":38}");
        assertThat(run("receive", "orders")).isEqualTo(new CommandRun(3, "", ""));
        assertThat(run("receive", "none", "--wait=10m").err()).startsWith("there is no queue none");
    }

    /** The server would reject the whole request, with the commands of other callers in it, on every retry. */
    @Test
    @Tag("slow")
    void clientDoesNotSendRepairsToAReleaseWithoutThem() throws Exception {
        start("2d4fa509");
        try (RaftQueueClient client = client()) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            long id = orders.send("a");
            orders.lease().reject("broken");

            assertThatThrownBy(() -> orders.release(id))
                    .isInstanceOf(NoLeaderException.class)
                    .hasMessageContaining("upgrade")
                    .hasMessageNotContaining("malformed");
            assertThatThrownBy(() -> orders.deadLetters().requeue(id, "b"))
                    .isInstanceOf(NoLeaderException.class)
                    .hasMessageContaining("upgrade")
                    .hasMessageNotContaining("malformed");
            assertThat(orders.deadLetters().requeue(id)).isTrue();
        }
    }

    /** The client does not know the server's release yet, and the refusal must not wait for the deadline. */
    @Test
    @Tag("slow")
    void priorityInTheFirstCallIsRefusedWithoutBlockingOthers() throws Exception {
        start("2d4fa509");
        try (RaftQueueClient client = client()) {
            RaftQueue<String> orders = client.queue("orders", String.class);
            var urgent = orders.withTimeout(Duration.ofHours(1))
                    .sendAsync("a", SendOptions.none().priority(9));

            assertThat(orders.send("b")).isEqualTo(1);
            assertThatThrownBy(urgent::get)
                    .hasCauseInstanceOf(NoLeaderException.class)
                    .hasMessageContaining("upgrade");
        }
    }

    @Test
    void repairMayBeTheFirstCallOfAClient() throws Exception {
        NodeProcess node = processes.startSingleNode();
        http = node.http().toString();
        node.post("/queues/orders/messages?delay=1h", "1");
        try (RaftQueueClient client = client()) {
            assertThat(client.queue("orders", String.class).release(1)).isTrue();
        }
    }

    /** Level 7 must stay off while a node of the third release is a member, or that node would stop or diverge. */
    @Test
    @Tag("slow")
    void level7StartsWhenTheLastNodeIsUpgraded() throws Exception {
        cluster.startAllWith(ReleasedJars.of("2d4fa509"), 2);
        NodeProcess current = cluster.node(0);
        current.post("/queues/orders/messages:batch", "[1,2]");
        String receipt = current.post("/queues/orders/lease?consumer=early", "")
                .json()
                .at("/messages/0/receipt")
                .asText();
        assertStatus(204, current.post("/queues/orders/deliveries/" + receipt + "/reject", ""));
        assertStatus(200, current.post("/queues/orders/lease?consumer=early&lease=1h", ""));

        assertThat(current.post("/queues/orders/messages/2/release", "").body())
                .contains("\"status\":503", "upgrade the others");
        assertThat(current.get("/queues/orders/consumers").body()).doesNotContain("early");
        awaitEqualHashes();

        cluster.stop(2);
        NodeProcess upgraded = cluster.start(2);
        cluster.awaitFormed();
        eventually()
                .until(() ->
                        current.post("/queues/orders/messages/2/release", "").status() == 204);
        assertStatus(200, current.post("/queues/orders/dead/1/requeue", "3"));
        assertThat(current.post("/queues/orders/lease?consumer=late&lease=1h", "")
                        .body())
                .contains("\"payload\":3");
        assertThat(upgraded.get("/queues/orders/consumers").body()).contains("\"name\":\"late\",\"member\":\"node01\"");
        awaitEqualHashes();
    }

    /**
     * The old node joins a cluster that has formed without it and has written no command yet. It serves this build's
     * client, and applies the same commands of level 7 as the new nodes.
     */
    @Test
    @Tag("slow")
    void nodeOfTheFourthReleaseAgreesOnLevel7() throws Exception {
        cluster.start(0);
        cluster.start(1);
        cluster.node(0).awaitVoters(2);
        cluster.start(2, ReleasedJars.of("740f17c7"));
        cluster.awaitFormed();

        assertPrints(Level7Program.class, cluster.httpAddress(2), Level7Program.EXPECTED);
        // Only level 8 ignores this header when it compares a retry. An import can bring it into an older cluster.
        http = cluster.httpAddress(0);
        succeeds("send", "traced", "1", "--key=A-1", "--header=" + ReservedHeaders.REQUEST_TRACE + "=Root=1");
        awaitEqualHashes();
    }

    /** The old node joins a cluster with data, serves this build's client, and applies the same commands of its level. */
    @ParameterizedTest
    @ReleasesSince(value = "2b8e069f", live = true)
    void releasedNodeJoinsAndAgreesOnItsLevel(String release) throws Exception {
        cluster.start(0);
        cluster.start(1, ReleasedJars.of(release)); // without an old member, the first send writes the newest level
        cluster.node(0).awaitVoters(2);
        assertThat(cluster.send(0, "in the snapshot").status()).isLessThan(300);
        assertThat(cluster.node(0).post("/snapshot", "").status()).isLessThan(300);
        assertThat(cluster.send(0, "in the log").status()).isLessThan(300);

        cluster.start(2, ReleasedJars.of(release));
        cluster.awaitFormed();

        assertThat(cluster.drain(2)).containsExactly("in the snapshot", "in the log");
        assertPrints(Level7Program.class, cluster.httpAddress(2), Level7Program.EXPECTED);
        assertPrints(Level8Program.class, cluster.httpAddress(2), Level8Program.EXPECTED);
        if (Releases.since("c93a9305").contains(release)) {
            assertPrints(Level9Program.class, cluster.httpAddress(2), Level9Program.EXPECTED);
        }
        if (Releases.since("2b81866c").contains(release)) {
            assertPrints(Level10Program.class, cluster.httpAddress(2), Level10Program.EXPECTED);
        }
        if (Releases.since("dbcc26be").contains(release)) {
            assertPrints(Level11Program.class, cluster.httpAddress(2), Level11Program.EXPECTED);
        }
        awaitEqualHashes();
    }

    /** An operator upgrades a node, which has lost its disk, before the others. Its command line stays the same. */
    @ParameterizedTest
    @ReleasesSince(value = "740f17c7", live = true)
    void wipedNodeOfThisBuildRejoinsAClusterOfARelease(String release) throws Exception {
        assertWipedNodeRejoins(release, Map.of());
    }

    @ParameterizedTest
    @ReleasesSince(value = "2b8e069f", live = true)
    void wipedNodeRejoinsOnTheShippedJGroupsStack(String release) throws Exception {
        assertWipedNodeRejoins(release, Map.of("RAFTQUEUE_ENGINE", "jgroups-raft"));
    }

    @ParameterizedTest
    @ReleasesSince(value = "2d4fa509", live = true)
    void listenersOfThisBuildWaitOnARelease(String release) throws Exception {
        start(release);
        BlockingQueue<String> handled = new LinkedBlockingQueue<>();
        List<String> queues = IntStream.range(0, 12).mapToObj(i -> "q" + i).toList();
        try (RaftQueueClient service = client();
                RaftQueueClient producer = client()) {
            for (String queue : queues) {
                service.queue(queue, String.class).subscribe(1, delivery -> handled.add(delivery.payload()));
            }
            for (String queue : queues) {
                producer.queue(queue, String.class).send(queue);
                assertThat(handled.take()).isEqualTo(queue);
            }
        }
    }

    private void assertWipedNodeRejoins(String release, Map<String, String> environment) throws Exception {
        cluster.environment(environment);
        cluster.startAllWith(ReleasedJars.of(release), 0, 1, 2);
        assertThat(cluster.send(0, "before").status()).isLessThan(300);
        cluster.stop(2);
        Files.move(cluster.directory(2), processes.directory().resolve("lost"));

        cluster.rejoin(2);

        assertThat(cluster.send(2, "after").status()).isLessThan(300);
        awaitEqualHashes();
        // It counts toward the majority only once it has caught up.
        cluster.stop(1);
        cluster.awaitFormed();
        assertThat(cluster.drain(2)).containsExactly("before", "after");
    }

    private void assertPrints(Class<?> program, String server, List<String> expected) throws InterruptedException {
        assertThat(processes.run(server, Launch.plain().running(program)).stream()
                        .skip(1))
                .containsExactlyElementsOf(expected);
    }

    private void awaitEqualHashes() {
        eventually().until(() -> {
            ClusterStats stats = cluster.stats();
            return stats.isFormed(3) && stats.hasEqualState();
        });
    }

    /** Release 0.6.0 knows neither standbys nor demotions, but follows a leader that has the {@code voters} option. */
    @Test
    @Tag("slow")
    void aReleasedMemberKeepsItsVoteAndFollowsTheSwapsOfOthers() throws Exception {
        var four = new ProcessCluster(processes, 4, Launch.plain());
        NodeProcess leader = four.startWith(0, "-voters=3");
        NodeProcess released = four.start(1, ReleasedJars.of("2b81866c"));
        NodeProcess closing = four.startWith(2, "-voters=3");
        leader.awaitVoters(3);
        NodeProcess standby = four.startWith(3, "-voters=3");
        standby.awaitReady();
        four.store(1, "before");

        assertThat(closing.terminate()).isZero();
        eventually().until(() -> !released.stat("latest_configuration").contains("node03"));
        eventually()
                .untilAsserted(() -> assertThat(leader.warnings())
                        .anyMatch(line -> line.contains("node02 runs without the voters option")));
        leader.kill();

        // The released member and the former standby are a majority only if both have followed the swap.
        assertThat(four.leader()).isIn(1, 3);
        four.store(1, "after");
        assertThat(released.voters()).isEqualTo(3);
        assertThat(four.drain(3)).containsExactly("before", "after");
    }
}
