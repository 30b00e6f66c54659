package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.ReleasedJars;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Release 0.6.0 knows neither standbys nor demotions, but follows a leader that has the {@code voters} option. */
@Tag("compatibility")
@Tag("slow")
class VotersBesideReleaseIT extends ProcessFixture {

    @Test
    void aReleasedMemberKeepsItsVoteAndFollowsTheSwapsOfOthers() throws Exception {
        var cluster = new ProcessCluster(processes, 4, Launch.plain());
        NodeProcess leader = cluster.startWith(0, "-voters=3");
        NodeProcess released = cluster.start(1, ReleasedJars.of("2b81866c"));
        NodeProcess closing = cluster.startWith(2, "-voters=3");
        leader.awaitVoters(3);
        NodeProcess standby = cluster.startWith(3, "-voters=3");
        standby.awaitReady();
        cluster.store(1, "before");

        assertThat(closing.terminate()).isZero();
        eventually().until(() -> !released.stat("latest_configuration").contains("node03"));
        eventually()
                .untilAsserted(() -> assertThat(leader.warnings())
                        .anyMatch(line -> line.contains("node02 runs without the voters option")));
        leader.kill();

        // The released member and the former standby are a majority only if both have followed the swap.
        assertThat(cluster.leader()).isIn(1, 3);
        cluster.store(1, "after");
        assertThat(released.voters()).isEqualTo(3);
        assertThat(cluster.drain(3)).containsExactly("before", "after");
    }
}
