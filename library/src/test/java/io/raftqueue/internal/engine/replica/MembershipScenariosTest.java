package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.MembershipAssertions.assertRejected;
import static io.raftqueue.internal.node.ClusterFixture.awaitVoters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.simulation.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests removing and re-adding members, on real nodes over loopback. */
@Tag("slow")
class MembershipScenariosTest extends ClusterTestBase<ClusterFixture> {
    @Test
    void removedLeaderAndFollowersReportRemoval() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        RaftNode via = cluster.node(cluster.follower());
        assertRejected(
                Reason.UNKNOWN_MEMBER,
                "no member is called node09",
                () -> via.remove("node09", false, TIMEOUT).join());

        // Send the request to the node that is being removed.
        RaftNode removed = cluster.node(leader);
        removed.remove(removed.id(), false, TIMEOUT).join();
        await().until(() -> removed.status().notReady().toString().contains("removed from cluster"));
        awaitVoters(via, 2);
        assertThatThrownBy(() -> removed.queue("orders", String.class).send("x"))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("was removed from its cluster; try node0");
        cluster.stop(leader);

        int next = cluster.awaitLeader();
        int other = cluster.follower();
        cluster.node(other).remove(ClusterFixture.id(other), false, TIMEOUT).join();
        awaitVoters(cluster.node(next), 1);
        assertRejected(
                Reason.CONFLICT,
                "is the only voter",
                () -> cluster.node(next)
                        .remove(ClusterFixture.id(next), false, TIMEOUT)
                        .join());
        cluster.queue(next).send("goes on");
    }

    /** The removed member still sends requests to its last known leader. */
    @Test
    void removedMemberReportsRemovalOnTimeout() {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        RaftNode removed = cluster.node(cluster.follower());
        cluster.node(leader).remove(removed.id(), false, TIMEOUT).join();
        await().until(() -> removed.status().removed());
        cluster.kill(leader);
        assertThatThrownBy(() -> removed.join("node09", "localhost:" + FreePorts.one(), Duration.ofSeconds(1))
                        .join())
                .hasMessageContaining("removed from its cluster: try another node");
    }

    @Test
    void membershipChangesSurviveFailover() throws Exception {
        cluster = new ClusterFixture(directory, 4);
        cluster.bootstrap();
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        cluster.startAt(3, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(cluster.node(1), 3);
        cluster.queue(1).send("kept");
        cluster.startAt(4, builder -> builder.awaitJoin());
        int leader = cluster.awaitLeader();
        int via = leader == 1 ? 2 : 1;
        CompletableFuture<JoinOutcome> join = cluster.node(via).join("node04", cluster.raftAddress(4), TIMEOUT);
        cluster.kill(leader);
        assertThat(join.join()).isEqualTo(JoinOutcome.VOTER);
        awaitVoters(cluster.node(via), 4);
        int next = cluster.awaitLeader();
        CompletableFuture<Void> removal = cluster.node(4).remove(ClusterFixture.id(leader), false, TIMEOUT);
        cluster.stop(next);
        cluster.startAt(next, builder -> builder);
        removal.join();
        awaitVoters(cluster.node(4), 3);
        assertThat(cluster.queue(4).poll()).isEqualTo("kept");
    }

    @Test
    void readdedMemberServesAgain() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        int readded = cluster.follower();
        cluster.queue(readded).send("a");
        cluster.queue(readded).send("b");
        cluster.node(leader).remove(ClusterFixture.id(readded), false, TIMEOUT).join();
        awaitVoters(cluster.node(leader), 2);
        cluster.node(leader)
                .join(ClusterFixture.id(readded), cluster.raftAddress(readded), TIMEOUT)
                .join();
        cluster.node(readded).awaitReady(TIMEOUT);
        // Its session ended with the removal, which must be invisible to callers.
        cluster.queue(readded).send("c");
        for (String expected : List.of("a", "b", "c")) {
            assertThat(cluster.queue(readded).poll()).isEqualTo(expected);
        }
    }
}
