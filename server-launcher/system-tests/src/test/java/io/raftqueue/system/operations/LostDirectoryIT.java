package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node whose disk was replaced must never vote, because it no longer has the entries that it acknowledged. */
@Tag("campaign")
class LostDirectoryIT extends ThreeNodeFixture {
    private static final int MESSAGES = 300;

    @Test
    void wipedFollowerLosesNothingEvenIfLeaderDiesDuringCatchUp() throws Exception {
        cluster.startAll();
        List<String> sent = cluster.storeMany(MESSAGES);
        cluster.wipe(1);

        cluster.start(1);
        cluster.node(1).awaitLine("node02 data .*");
        cluster.node(0).kill();
        cluster.start(0);

        assertThat(cluster.awaitFormed().drain(1)).isEqualTo(sent);
    }

    @Test
    void wipedBootstrapNodeExitsWithARemedyThatWorks() throws Exception {
        cluster.startAll();
        String clusterId = cluster.node(0).stat("cluster");
        cluster.send(0, "kept");
        cluster.wipe(0);

        eventually("both survivors know their new leader")
                .until(() -> cluster.node(1).stat("leader").matches("node0[23]")
                        && cluster.node(2).stat("leader").matches("node0[23]"));

        NodeProcess restarted = cluster.start(0);

        assertThat(restarted.fails())
                .singleElement()
                .asString()
                .matches(
                        "node01 belongs to cluster \\S+ \\(leader node0[23], localhost:\\d+\\) but \\./tmp/node01 is empty:"
                                + " start it without -leader, with -paddr=localhost:\\d+");
        assertThat(List.of(cluster.node(1).stat("cluster"), cluster.node(2).stat("cluster")))
                .containsOnly(clusterId);

        cluster.start(0, cluster.baseCommandLine(0) + " -paddr=" + cluster.httpAddress(2));
        cluster.node(0).awaitLine("node01 is follower in cluster \\S+ \\(leader node0[23], 3 members\\)");
        assertThat(cluster.receive(0)).isEqualTo("kept");
    }
}
