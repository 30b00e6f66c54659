package io.raftqueue.system.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A member restarts with the same command line, with one that omits -leader and -paddr, or while the node at -paddr is down. */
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

    /** All nodes have the same -members list. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    @Tag("slow")
    void restartsWithSameCommandLines() throws Exception {
        List<String> sent = cluster.useFixedMembers().startAll().storeMany(50);
        cluster.killAll();

        for (int i = 2; i >= 0; i--) {
            cluster.start(i);
        }

        assertThat(cluster.awaitFormed().drain(1)).isEqualTo(sent);
    }
}
