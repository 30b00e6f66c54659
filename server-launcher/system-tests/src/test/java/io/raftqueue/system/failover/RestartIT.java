package io.raftqueue.system.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node always restarts with the same command line, and also with one that omits -leader and -paddr. */
@Tag("campaign")
class RestartIT extends ThreeNodeFixture {

    private List<String> sent;

    @BeforeEach
    void startClusterWithMessages() throws Exception {
        cluster.startAll();
        sent = cluster.storeMany(20);
    }

    @Test
    void restartsWithoutLeaderAndPaddr() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertThat(cluster.node(i).terminate()).as("SIGTERM, node %d", i).isZero();
        }

        for (int i : new int[] {1, 2, 0}) {
            cluster.start(i, cluster.baseCommandLine(i));
        }

        assertThat(cluster.awaitFormed().drain(0)).isEqualTo(sent);
    }

    @Test
    void aDeadPaddrIsNoErrorForAMember() throws Exception {
        cluster.killAll();

        cluster.start(1);
        cluster.start(2);
        cluster.node(1).awaitLine("node02 is (leader of|follower in) cluster .*");
        cluster.node(2).awaitLine("node03 is (leader of|follower in) cluster .*");

        assertThat(cluster.drain(2)).isEqualTo(sent);
        assertThat(cluster.node(1).isAlive() && cluster.node(2).isAlive()).isTrue();
    }

    @Test
    void bootstrapNodeRestartsAsFollower() throws Exception {
        cluster.node(0).kill();
        cluster.leader();

        cluster.start(0).awaitLine("node01 is follower in cluster .* 3 members\\)");

        assertThat(cluster.drain(0)).isEqualTo(sent);
    }
}
