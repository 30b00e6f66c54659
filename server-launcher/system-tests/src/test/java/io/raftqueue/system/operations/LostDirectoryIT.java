package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node whose disk was replaced must never vote, because it no longer has the entries that it acknowledged. */
@Tag("campaign")
class LostDirectoryIT {
    private static final int MESSAGES = 300;

    @RegisterExtension
    final Processes processes = new Processes();

    private void wipe(int node) throws IOException {
        Processes.delete(processes.directory().resolve("tmp").resolve(ThreeNodeCluster.id(node)));
    }

    private static List<String> sendMany(ThreeNodeCluster cluster) throws Exception {
        var sent = new ArrayList<String>();
        for (int i = 0; i < MESSAGES; i++) {
            assertThat(cluster.send(i % 3, "comment " + i).status()).isEqualTo(201);
            sent.add("comment " + i);
        }
        return sent;
    }

    @Test
    void wipedFollowerLosesNothingEvenIfLeaderDiesDuringCatchUp() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        List<String> sent = sendMany(cluster);
        cluster.node(1).kill();
        wipe(1);

        cluster.start(1);
        cluster.node(1).awaitLine("node02 data .*");
        cluster.node(0).kill();
        cluster.start(0);

        assertThat(cluster.awaitFormed().drain(1)).isEqualTo(sent);
    }

    @Test
    void wipedBootstrapNodeExitsWithRemedy() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        String clusterId = cluster.node(0).stat("cluster");
        cluster.send(0, "kept");
        cluster.node(0).kill();
        wipe(0);

        await("both survivors know their new leader")
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> cluster.node(1).stat("leader").matches("node0[23]")
                        && cluster.node(2).stat("leader").matches("node0[23]"));

        NodeProcess restarted = cluster.start(0);

        assertThat(restarted.awaitExit()).isEqualTo(1);
        assertThat(restarted.err()).hasSize(1);
        assertThat(restarted.err().get(0))
                .matches(
                        "node01 belongs to cluster \\S+ \\(leader node0[23], localhost:\\d+\\) but \\./tmp/node01 is empty:"
                                + " start it without -leader, with -paddr=localhost:\\d+");
        Set<String> ids = new HashSet<>();
        ids.add(clusterId);
        ids.add(cluster.node(1).stat("cluster"));
        ids.add(cluster.node(2).stat("cluster"));
        assertThat(ids).hasSize(1);
        assertThat(cluster.receive(1)).isEqualTo("kept");
    }

    @Test
    void suggestedRemedyWorks() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        cluster.send(0, "kept");
        cluster.node(0).kill();
        wipe(0);

        cluster.start(0, cluster.baseCommandLine(0) + " -paddr=" + cluster.httpAddress(2));

        cluster.node(0).awaitLine("node01 is follower in cluster \\S+ \\(leader node0[23], 3 members\\)");
        assertThat(cluster.receive(0)).isEqualTo("kept");
    }
}
