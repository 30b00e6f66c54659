package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which nodes may join, which are rejected, and that a rejection changes nothing. */
@Tag("campaign")
class MembershipIT extends ThreeNodeFixture {

    private static String joinBody(String id, String address) {
        return "{\"id\":\"%s\",\"address\":\"%s\"}".formatted(id, address);
    }

    @Test
    void nodeWithoutFlagsWaitsAndIsAddedThroughFollower() throws Exception {
        cluster.startAll();

        NodeProcess fourth = processes.startNode("node04", "");
        fourth.awaitLine("node04 waits to be joined: curl -X POST .*");
        assertStatus(200, fourth.get("/stats"));
        cluster.send(0, "before");

        Response joined = cluster.node(2).post("/join", joinBody("node04", fourth.raftAddress()));
        assertThat(joined.status()).as(joined.body()).isIn(201, 202);
        fourth.awaitLine("node04 is follower in cluster \\S+ \\(leader node0\\d, 4 members\\)");

        assertThat(cluster.node(1)
                        .post("/join", joinBody("node04", fourth.raftAddress()))
                        .status())
                .as("joining is idempotent")
                .isEqualTo(201);
        assertThat(fourth.get("/recieve").body()).contains("\"before\"");
    }

    @Test
    void aJoinerWaitsForTheClusterToComeUp() throws Exception {
        cluster.start(1).awaitLine("node02 waits to join through localhost:\\d+ for \\d+ s: connection refused");

        cluster.start(0);

        cluster.node(1).awaitLine("node02 is follower in cluster \\S+ \\(leader node01, 2 members\\)");
    }

    /** A node's own join retries must not undo a removal that happened after it joined. */
    @Test
    void nodeRemovedRightAfterJoiningStaysOut() throws Exception {
        cluster.startAll();
        processes.startNode("node04", "-paddr=" + cluster.httpAddress(0));
        eventually("four voters")
                .pollInterval(Duration.ofMillis(2))
                .until(() -> cluster.node(0).voters() == 4);

        assertStatus(204, cluster.node(0).delete("/members/node04"));

        await("three voters, permanently")
                .during(Duration.ofSeconds(4))
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> cluster.node(0).voters() == 3);
        cluster.store(0, "without it");
    }
}
