package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Release 0.6.0 knows neither standbys nor demotions, but follows a leader that has the {@code voters} option. */
@Tag("compatibility")
@Tag("slow")
class VotersBesideReleaseIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    void aReleasedMemberKeepsItsVoteAndFollowsTheSwapsOfOthers() throws Exception {
        var cluster = new ThreeNodeCluster(processes, 4, Launch.plain());
        NodeProcess leader = cluster.start(0, cluster.commandLine(0) + " -voters=3");
        NodeProcess released = cluster.start(1, ReleasedJars.of("2b81866c"));
        NodeProcess closing = cluster.start(2, cluster.commandLine(2) + " -voters=3");
        await().atMost(NodeProcess.TIMEOUT).ignoreExceptions().until(() -> ThreeNodeCluster.voters(leader) == 3);
        NodeProcess standby = cluster.start(3, cluster.commandLine(3) + " -voters=3");
        awaitReady(standby);
        assertThat(cluster.send(1, "before").status()).isEqualTo(201);

        assertThat(closing.terminate()).isZero();
        await().atMost(NodeProcess.TIMEOUT)
                .until(() -> !released.stat("latest_configuration").contains("node03"));
        await().atMost(NodeProcess.TIMEOUT)
                .untilAsserted(() -> assertThat(leader.warnings())
                        .anyMatch(line -> line.contains("node02 runs without the voters option")));
        leader.kill();

        // The released member and the former standby are a majority only if both have followed the swap.
        assertThat(cluster.leader()).isIn(1, 3);
        assertThat(cluster.send(1, "after").status()).isEqualTo(201);
        assertThat(ThreeNodeCluster.voters(released)).isEqualTo(3);
        assertThat(cluster.drain(3)).containsExactly("before", "after");
    }

    private static void awaitReady(NodeProcess node) {
        await().atMost(NodeProcess.TIMEOUT)
                .ignoreExceptions()
                .until(() -> node.get("/readyz").status() == 200);
    }
}
