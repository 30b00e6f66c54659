package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests which nodes may join, which are rejected, and that a rejection changes nothing. */
@Tag("campaign")
class MembershipIT {
    @RegisterExtension
    final Processes processes = new Processes();

    private static String joinBody(String id, String address) {
        return "{\"id\":\"%s\",\"address\":\"%s\"}".formatted(id, address);
    }

    /** Starts a node with the given flags and Raft port. */
    private NodeProcess start(String flags, int raft) {
        return processes.start(flags + " -raddr=localhost:" + raft + " -haddr=localhost:" + processes.freePort());
    }

    @Test
    void nodeWithoutFlagsWaitsAndIsAddedThroughFollower() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        int raft = processes.freePort();
        NodeProcess fourth = start("-id=node04 -dir=./tmp/node04", raft);
        fourth.awaitLine("node04 waits to be joined: curl -X POST .*");
        assertThat(fourth.get("/stats").status()).isEqualTo(200);
        cluster.send(0, "before");

        Response joined = cluster.node(2).post("/join", joinBody("node04", "localhost:" + raft));
        assertThat(joined.status()).as(joined.body()).isIn(201, 202);
        fourth.awaitLine("node04 is follower in cluster \\S+ \\(leader node0\\d, 4 members\\)");

        assertThat(cluster.node(1)
                        .post("/join", joinBody("node04", "localhost:" + raft))
                        .status())
                .as("joining is idempotent")
                .isEqualTo(201);
        assertThat(fourth.get("/recieve").body()).contains("\"before\"");
    }

    @Test
    void joinOfUnreachableNodeChangesNothing() throws Exception {
        NodeProcess alone = start("-leader -id=node01 -dir=./tmp/node01", processes.freePort());
        alone.awaitLine("node01 is leader of cluster .*");

        Response rejected = alone.post("/join", joinBody("node09", "localhost:" + processes.freePort()));

        assertThat(rejected.status()).as(rejected.body()).isEqualTo(502);
        assertThat(ThreeNodeCluster.voters(alone)).isEqualTo(1);
        assertThat(alone.post("/send", ThreeNodeCluster.comment("x")).status()).isEqualTo(201);
    }

    @Test
    void nodeOfAnotherClusterIsRejected() throws Exception {
        int raft = processes.freePort();
        NodeProcess one = start("-leader -id=node01 -dir=./tmp/node01", processes.freePort());
        NodeProcess other = start("-leader -id=node02 -dir=./tmp/node02", raft);
        one.awaitLine("node01 is leader of cluster .*");
        other.awaitLine("node02 is leader of cluster .*");
        other.post("/send", ThreeNodeCluster.comment("of the other"));

        Response rejected = one.post("/join", joinBody("node02", "localhost:" + raft));

        assertThat(rejected.status()).as(rejected.body()).isEqualTo(409);
        assertThat(ThreeNodeCluster.voters(one)).isEqualTo(1);
        assertThat(ThreeNodeCluster.voters(other)).isEqualTo(1);
        assertThat(other.get("/recieve").body()).contains("of the other");
    }

    @Test
    void duplicateIdIsRejectedWhileOriginalIsAlive() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();

        NodeProcess second =
                start("-id=node02 -dir=./tmp/impostor -paddr=" + cluster.httpAddress(0), processes.freePort());

        assertThat(second.awaitExit()).isEqualTo(1);
        assertThat(second.err()).hasSize(1);
        assertThat(second.err().get(0)).contains("node02 cannot join through");
        assertThat(cluster.send(1, "the first goes on").status()).isEqualTo(201);
    }

    @Test
    void aJoinerWaitsForTheClusterToComeUp() throws Exception {
        var cluster = new ThreeNodeCluster(processes);
        cluster.start(1).awaitLine("node02 waits to join through localhost:\\d+ for \\d+ s: connection refused");

        cluster.start(0);

        cluster.node(1).awaitLine("node02 is follower in cluster \\S+ \\(leader node01, 2 members\\)");
    }

    /** A node's own join retries must not undo a removal that happened after it joined. */
    @Test
    void nodeRemovedRightAfterJoiningStaysOut() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        start("-id=node04 -dir=./tmp/node04 -paddr=" + cluster.httpAddress(0), processes.freePort());
        await("four voters")
                .atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> ThreeNodeCluster.voters(cluster.node(0)) == 4);

        assertThat(cluster.node(0).delete("/members/node04").status()).isEqualTo(204);

        await("three voters, permanently")
                .during(Duration.ofSeconds(4))
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> ThreeNodeCluster.voters(cluster.node(0)) == 3);
        assertThat(cluster.send(0, "without it").status()).isEqualTo(201);
    }

    @Test
    void clusterContinuesAfterLeaderIsRemoved() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        int leader = cluster.leader();
        int other = (leader + 1) % 3;

        assertThat(cluster.node(other)
                        .delete("/members/" + ThreeNodeCluster.id(leader))
                        .status())
                .isBetween(200, 299);

        await().atMost(NodeProcess.TIMEOUT).until(() -> ThreeNodeCluster.voters(cluster.node(other)) == 2);
        assertThat(cluster.send(other, "without it").status()).isEqualTo(201);
    }
}
