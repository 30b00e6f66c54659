package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.node.ClusterFixture.awaitVoters;
import static io.raftqueue.internal.node.ClusterFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import java.nio.file.Files;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node restarts as usual, but the cluster no longer matches its command line or its data. The node either becomes
 * ready or reports the problem and the remedy.
 */
@Tag("campaign")
class StaleCommandLineScenariosTest extends ClusterTestBase<ClusterFixture> {
    @BeforeEach
    void choosePorts() {
        cluster = new ClusterFixture(directory, 5);
    }

    private void startThreeNodes() throws Exception {
        cluster.bootstrap();
        for (int node = 2; node <= 3; node++) {
            cluster.startAt(node, builder -> builder.join(cluster.raftAddress(1)));
            awaitVoters(cluster.node(node), node);
        }
        cluster.queue(1).send("kept");
    }

    private void wipe(int node) throws Exception {
        Files.move(cluster.directory(node), directory.resolve("lost" + node));
    }

    private static void awaitReason(RaftNode node, String... parts) {
        await().untilAsserted(() ->
                assertThat(String.join("", node.status().notReady())).contains(parts));
    }

    /** The cluster still contacts the node every second, so no new join request is needed. */
    @Test
    void addedNodeRejoinsAfterDataLoss() throws Exception {
        startThreeNodes();
        cluster.kill(2);
        wipe(2);
        cluster.startAt(2, builder -> builder.awaitJoin()).awaitReady(TIMEOUT);
        awaitVoters(cluster.node(1), 3);
        assertThat(cluster.queue(2).poll()).isEqualTo("kept");
    }

    @Test
    void wipedNodeRejoinsAfterJoinTargetWasRemoved() throws Exception {
        startThreeNodes();
        cluster.startAt(4, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(cluster.node(1), 4);
        cluster.node(4).awaitReady(TIMEOUT);
        cluster.node(4).remove(id(1), false, TIMEOUT).join();
        cluster.stop(1);
        cluster.kill(2);
        wipe(2);
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1))).awaitReady(TIMEOUT);
        assertThat(cluster.queue(2).poll()).isEqualTo("kept");
    }

    /** While node 3 is down, node 4 joins, node 1 leaves and node 4 becomes leader. */
    private void changeTheLeaderWithoutTheThird() throws Exception {
        startThreeNodes();
        cluster.stop(3);
        cluster.startAt(4, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(cluster.node(1), 4);
        cluster.node(4).awaitReady(TIMEOUT);
        cluster.node(4).remove(id(1), false, TIMEOUT).join();
        cluster.stop(1);
        while (cluster.awaitLeader() != 4) {
            cluster.stop(2);
            cluster.start(2, builder -> builder).awaitReady(TIMEOUT);
        }
    }

    @Test
    void movedNodeFindsUnknownLeader() throws Exception {
        changeTheLeaderWithoutTheThird();
        RaftNode moved = cluster.start(3, builder -> builder.raftAddress(cluster.raftAddress(5)));
        moved.awaitReady(TIMEOUT);
        assertThat(cluster.queue(3).poll()).isEqualTo("kept");
    }

    @Test
    void nodeLearnsOfRemovalFromUnknownLeader() throws Exception {
        changeTheLeaderWithoutTheThird();
        cluster.node(4).remove(id(3), false, TIMEOUT).join();
        awaitReason(cluster.start(3, builder -> builder), "removed from cluster");
    }

    @Test
    void nodeReportsThatPeersFormedAnotherCluster() throws Exception {
        startThreeNodes();
        cluster.stopAll();
        wipe(1);
        wipe(2);
        RaftNode newCluster = cluster.bootstrap();
        cluster.queue(1).send("new");
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(newCluster, 2);
        awaitReason(
                cluster.start(3, builder -> builder),
                "node01 at " + cluster.raftAddress(1) + " is in cluster "
                        + newCluster.status().clusterId().substring(0, 4),
                "start node01 with its own directory");
        assertThat(cluster.queue(2).poll()).isEqualTo("new");
    }

    /** The cluster cannot recover automatically, and each node reports why. */
    @Test
    void survivorReportsWhoseDataIsMissing() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        awaitVoters(cluster.node(3), 3);
        cluster.stopAll();
        wipe(1);
        wipe(2);
        RaftNode survivor = cluster.start(3);
        awaitReason(cluster.start(1), "to which this node belongs, has no leader: start its members");
        cluster.start(2);
        awaitReason(
                survivor,
                "node01 at " + cluster.raftAddress(1)
                        + " has no data, and waits for a majority of the others: start them, or start node01 with its own",
                "node02 at ");
    }
}
