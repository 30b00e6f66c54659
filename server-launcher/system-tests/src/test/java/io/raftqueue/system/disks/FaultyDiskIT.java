package io.raftqueue.system.disks;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.faults.FaultyDisk.Count;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.traffic.Traffic;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The disk of one running node returns errors or short writes while clients use all three nodes. Tests one error per
 * role by default; use {@code -Dqueue.disks=all} for all. Requires Linux and cc.
 */
@Tag("machine")
class FaultyDiskIT extends DiskFixture {
    private static final boolean ALL = "all".equals(System.getProperty("queue.disks"));

    private List<FaultyDisk> disks;
    private Traffic clients;

    enum DiskError {
        WRITE(FaultyDisk::failWrites, Count.FAILED_WRITES),
        FSYNC(FaultyDisk::failFsync, Count.FAILED_FSYNCS);

        private final Consumer<FaultyDisk> inject;
        private final Count count;

        DiskError(Consumer<FaultyDisk> inject, Count count) {
            this.inject = inject;
            this.count = count;
        }
    }

    private void startCluster() throws Exception {
        disks = startOnFaultyDisks();
        assertThat(disks).allSatisfy(disk -> assertThat(disk.processes()).isPositive());
        clients = startClients();
    }

    private void assertOnlyFaultyNodeExits(IntSupplier selectNode, DiskError error) throws Exception {
        startCluster();
        int node = selectNode.getAsInt();
        NodeProcess failing = cluster.node(node);
        error.inject.accept(disks.get(node));

        eventually("the node reports its failure").untilAsserted(() -> {
            assertStatus(503, failing.get("/readyz"));
            assertThat(failing.get("/readyz").body()).contains("failed: ").contains("Input/output error");
        });
        clients.awaitSends(100);
        assertThat(failing.fails()).anyMatch(line -> line.contains(ProcessCluster.id(node) + " stopped: "));
        assertThat(disks.get(node).count(error.count)).isPositive();

        disks.get(node).heal();
        cluster.rejoin(node);
        clients.awaitSends(100);
        assertThat(clients.drainAndCheck(node))
                .as("%s, %s", clients, disks.get(node))
                .isEmpty();
        System.out.println(error + " on " + ProcessCluster.id(node) + ": " + clients);
    }

    static List<DiskError> errorsOfAFollower() {
        return ALL ? List.of(DiskError.values()) : List.of(DiskError.WRITE);
    }

    static List<DiskError> errorsOfALeader() {
        return ALL ? List.of(DiskError.values()) : List.of(DiskError.FSYNC);
    }

    @ParameterizedTest
    @MethodSource("errorsOfAFollower")
    void followerWithDiskErrorsExitsWithClearMessage(DiskError error) throws Exception {
        assertOnlyFaultyNodeExits(() -> (cluster.leader() + 1) % 3, error);
    }

    @ParameterizedTest
    @MethodSource("errorsOfALeader")
    void leaderWithDiskErrorsExitsWithClearMessage(DiskError error) throws Exception {
        assertOnlyFaultyNodeExits(cluster::leader, error);
    }

    @Test
    void shortWritesAreContinued() throws Exception {
        startCluster();
        disks.forEach(FaultyDisk::shortWrites);
        clients.awaitSends(300);
        for (int node = 0; node < 3; node++) {
            // Large enough that new segments are also created with short writes.
            for (int i = 0; i < 15; i++) {
                assertStatus(201, cluster.node(node).post("/queues/bulk/messages", "x".repeat(300_000)));
            }
            cluster.node(node).snapshot();
        }
        cluster.killAll();
        cluster.startAll();
        clients.awaitSends(100);
        assertThat(clients.drainAndCheck(1)).as("%s", clients).isEmpty();
        System.out.println("short writes, killed, restarted: " + clients);
        assertThat(disks)
                .allSatisfy(disk -> assertThat(disk.count(Count.SHORTENED_WRITES))
                        .as("%s", disk)
                        .isGreaterThan(100));
    }
}
