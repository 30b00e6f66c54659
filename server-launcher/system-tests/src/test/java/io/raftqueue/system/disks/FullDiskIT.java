package io.raftqueue.system.disks;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.engine.log.LogInspector;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.traffic.Traffic;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fills the disks of running nodes under load, to just below the watermark or to the last block, and frees them again.
 * No send is acknowledged unless a majority has it on disk, takes continue, no process exits, and sends resume once
 * there is free space. Runs some cases by default; use {@code -Dqueue.disks=all} for all. Requires root, loop devices
 * and python3.
 */
@Tag("machine")
class FullDiskIT extends DiskFixture {
    private static final String SELECTION = "queue.disks";
    private static final int MEGABYTES = 300;
    private static final List<Integer> ALL = List.of(0, 1, 2);
    private static final String BULK = "x".repeat(500_000);

    private List<SmallDisk> disks;
    private Traffic clients;

    enum Level {
        BELOW_WATERMARK,
        LAST_BLOCK
    }

    static List<Level> levels() {
        return "all".equals(System.getProperty(SELECTION)) ? List.of(Level.values()) : List.of(Level.LAST_BLOCK);
    }

    private void startCluster() throws Exception {
        disks = startOnSmallDisks(MEGABYTES);
        clients = startClients();
    }

    private List<Integer> followers() {
        int leader = cluster.leader();
        return List.of((leader + 1) % 3, (leader + 2) % 3);
    }

    private void fill(List<Integer> nodes, Level level) throws IOException {
        for (int node : nodes) {
            SmallDisk disk = disks.get(node);
            long watermark = disk.totalBytes() / 20;
            disk.fillUpTo(level == Level.LAST_BLOCK ? 0 : watermark - (1 << 20));
            assertThat(disk.usableBytes())
                    .as("free on %s", ProcessCluster.id(node))
                    .isLessThan(watermark);
        }
    }

    /** Waits until every node rejects sends, and checks that nothing is acknowledged afterwards. */
    private void awaitRejections() throws InterruptedException {
        eventually("507 on every node").untilAsserted(() -> {
            for (int node = 0; node < 3; node++) {
                Response response = cluster.node(node).post("/queues/probe/messages?timeout=2s", "probe");
                assertStatus(507, response);
                assertThat(response.body()).contains("urn:raftqueue:not-applied:storage-full");
            }
        });
        Thread.sleep(4_000); // let sends that were already in flight complete
        long acknowledged = clients.acknowledged();
        Thread.sleep(2_000);
        assertThat(clients.acknowledged()).as("nothing is acknowledged").isEqualTo(acknowledged);
    }

    /**
     * Checks that the original processes are still running, agree, and hold all acknowledged messages, and that their
     * logs are intact.
     */
    private void finish() throws Exception {
        clients.awaitSends(100);
        assertThat(clients.drainAndCheck(2)).as("%s", clients).isEmpty();
        System.out.println(clients);
        eventually("all nodes have the same applied index")
                .until(() -> cluster.stats().agreeOn("applied_index"));
        eventually("all nodes are ready").untilAsserted(() -> {
            for (int node = 0; node < 3; node++) {
                Response ready = cluster.node(node).get("/readyz");
                assertStatus(200, ready);
            }
        });
        for (int node = 0; node < 3; node++) {
            cluster.stop(node);
            LogInspector.Report report =
                    LogInspector.of(cluster.directory(node)).verify();
            assertThat(report.intact()).as("%s", report.lines()).isTrue();
        }
    }

    /** Sends messages of half a megabyte and returns the response statuses. */
    private Set<Integer> sendBulk(int megabytes, List<Integer> nodes) throws IOException, InterruptedException {
        var statuses = new TreeSet<Integer>();
        for (int i = 0; i < 2 * megabytes; i++) {
            statuses.add(cluster.node(nodes.get(i % nodes.size()))
                    .post("/queues/bulk/messages?timeout=5s", BULK)
                    .status());
        }
        return statuses;
    }

    @ParameterizedTest
    @MethodSource("levels")
    @EnabledIfSystemProperty(named = SELECTION, matches = "all")
    void oneFollowerIsFull(Level level) throws Exception {
        startCluster();
        int full = followers().get(0);
        fill(List.of(full), level);

        List<Integer> others = List.of((full + 1) % 3, (full + 2) % 3);
        assertThat(sendBulk(80, others)).as("the others are a majority").containsExactly(201);
        clients.awaitSends(100);
        NodeProcess fullNode = cluster.node(full);
        for (String path : List.of("/queues/bulk/messages", "/queues/bulk/receive")) {
            await("the full node rejects the request as not applied").untilAsserted(() -> {
                Response response = fullNode.post(path + "?timeout=1s", "x");
                assertStatus(507, response);
                assertThat(response.body()).contains("urn:raftqueue:not-applied:storage-full");
            });
        }
        assertStatus(503, fullNode.get("/readyz"));
        disks.get(full).free();
        fullNode.awaitReady();
        finish();
    }

    /** A node with free space takes over, and sends succeed on every node. */
    @ParameterizedTest
    @MethodSource("levels")
    @EnabledIfSystemProperty(named = SELECTION, matches = "all")
    void theLeaderIsFull(Level level) throws Exception {
        startCluster();
        int full = cluster.leader();
        fill(List.of(full), level);

        // The leader keeps its role for a few seconds in case space is freed.
        eventually("another node is leader").until(() -> cluster.leader() != full);
        assertThat(sendBulk(1, ALL)).containsExactly(201);
        clients.awaitSends(100);
        disks.get(full).free();
        finish();
    }

    @ParameterizedTest
    @MethodSource("levels")
    @EnabledIfSystemProperty(named = SELECTION, matches = "all")
    void bothFollowersAreFull(Level level) throws Exception {
        startCluster();
        List<Integer> full = followers();
        fill(full, level);

        awaitRejections();
        assertThat(sendBulk(1, ALL)).containsExactly(507);
        for (int node : full) {
            disks.get(node).free();
        }
        finish();
    }

    @ParameterizedTest
    @MethodSource("levels")
    void allThreeAreFull(Level level) throws Exception {
        startCluster();
        fill(ALL, level);

        awaitRejections();
        clients.drain(1, 100);
        for (SmallDisk disk : disks) {
            disk.free();
        }
        finish();
    }

    /** No space is freed externally: draining the queue must release it. */
    @Test
    @EnabledIfSystemProperty(named = SELECTION, matches = "all")
    void allThreeAreFullOfMessagesAndDrained() throws Exception {
        startCluster();
        assertThat(sendBulk(120, ALL)).containsExactly(201);
        fill(ALL, Level.LAST_BLOCK);

        awaitRejections();
        int taken = 0;
        while (cluster.node(taken % 3).post("/queues/bulk/receive", "").status() == 200) {
            taken++;
        }
        assertThat(taken).isEqualTo(240);
        finish();
    }

    /** The leader and its disk are lost, so the two full followers must hold all acknowledged messages. */
    @Test
    void fullFollowersHoldAcknowledgedMessages() throws Exception {
        startCluster();
        int leader = cluster.leader();
        fill(followers(), Level.LAST_BLOCK);
        sendBulk(40, ALL);
        clients.stop();

        cluster.node(leader).kill();
        int other = (leader + 1) % 3;
        eventually("another node is leader")
                .until(() -> List.of(ProcessCluster.id(other), ProcessCluster.id((leader + 2) % 3))
                        .contains(cluster.node(other).stat("leader")));
        assertThat(clients.drainAndCheck(other)).as("%s", clients).isEmpty();
    }
}
