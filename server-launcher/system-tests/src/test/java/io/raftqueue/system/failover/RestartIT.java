package io.raftqueue.system.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member restarts even if its command line omits -leader and -paddr, or if the node at -paddr is down. */
class RestartIT extends ThreeNodeFixture {

    @Test
    @Tag("campaign")
    void restartsWithoutLeaderAndPaddr() throws Exception {
        List<String> sent = cluster.startAll().storeMany(20);
        for (int i = 0; i < 3; i++) {
            assertThat(cluster.node(i).terminate()).as("SIGTERM, node %d", i).isZero();
        }

        for (int i : new int[] {1, 2, 0}) {
            cluster.start(i, cluster.baseCommandLine(i));
        }

        assertThat(cluster.awaitFormed().drain(0)).isEqualTo(sent);
    }

    @Test
    @Tag("campaign")
    void aDeadPaddrIsNoErrorForAMember() throws Exception {
        List<String> sent = cluster.startAll().storeMany(20);
        cluster.killAll();

        cluster.start(1);
        cluster.start(2);
        cluster.node(1).awaitLine("node02 is (leader of|follower in) cluster .*");
        cluster.node(2).awaitLine("node03 is (leader of|follower in) cluster .*");

        assertThat(cluster.drain(2)).isEqualTo(sent);
        assertThat(cluster.node(1).isAlive() && cluster.node(2).isAlive()).isTrue();
    }
}
