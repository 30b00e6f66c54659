package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.MembershipAssertions.assertRejected;
import static io.raftqueue.internal.engine.replica.MembershipAssertions.configurationIndex;
import static io.raftqueue.internal.node.ClusterFixture.awaitVoters;
import static io.raftqueue.internal.node.ClusterFixture.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.simulation.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests accepted and rejected joins, and removing and re-adding members, on real nodes over loopback. */
@Tag("slow")
class MembershipScenariosTest extends ClusterTestBase<ClusterFixture> {
    private static void assertConflict(String text, RaftNode via, String id, String address) {
        assertRejected(
                Reason.CONFLICT, text, () -> via.join(id, address, TIMEOUT).join());
    }

    @Test
    void joinAddsWaitingNodeAndIsIdempotent() throws Exception {
        cluster = new ClusterFixture(directory, 2);
        RaftNode first = cluster.bootstrap();
        RaftNode second = cluster.startAt(2, builder -> builder.awaitJoin());
        assertThat(second.status().notReady()).containsExactly("in no cluster yet: waiting to be added");
        assertThat(first.join("node02", cluster.raftAddress(2), TIMEOUT).join()).isEqualTo(JoinOutcome.VOTER);
        assertThat(voters(first)).isEqualTo(2);
        second.awaitReady(TIMEOUT);

        String before = configurationIndex(first);
        assertThat(first.join("node02", cluster.raftAddress(2), TIMEOUT).join()).isEqualTo(JoinOutcome.VOTER);
        assertThat(second.join("node01", cluster.raftAddress(1), TIMEOUT).join())
                .isEqualTo(JoinOutcome.VOTER);
        assertThat(configurationIndex(first)).isEqualTo(before);
    }

    @Test
    void rejectedJoinReportsReasonAndChangesNothing() throws Exception {
        cluster = new ClusterFixture(directory, 5);
        RaftNode first = cluster.bootstrap();
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(first, 2);
        cluster.startAt(3, builder -> builder.awaitJoin());
        RaftNode foreign = cluster.startAt(4, builder -> builder.bootstrap());
        foreign.awaitReady(TIMEOUT);
        RaftNode second = cluster.node(2);
        second.awaitReady(TIMEOUT);

        for (RaftNode via : List.of(first, second)) {
            String before = configurationIndex(via);
            assertRejected(
                    Reason.UNREACHABLE,
                    "no RaftQueue node responds at " + cluster.raftAddress(5),
                    () -> via.join("node05", cluster.raftAddress(5), Duration.ofMillis(900))
                            .join());
            assertConflict(
                    "the node at " + cluster.raftAddress(3) + " is node03, not node07",
                    via,
                    "node07",
                    cluster.raftAddress(3));
            assertConflict(
                    "the node at " + cluster.raftAddress(3) + " is node03, not node02",
                    via,
                    "node02",
                    cluster.raftAddress(3));
            assertConflict("belongs to cluster", via, "node04", cluster.raftAddress(4));
            assertConflict(
                    "the node at " + cluster.raftAddress(2) + " is node02, not node09",
                    via,
                    "node09",
                    cluster.raftAddress(2));
            assertThat(configurationIndex(via)).isEqualTo(before);
        }
        assertThat(foreign.status().members()).hasSize(1);
        first.join("node03", cluster.raftAddress(3), TIMEOUT).join();
        assertThat(voters(first)).isEqualTo(3);
    }

    /** A wrong address never pulls a node into a cluster, and a waiting node reports why it waits. */
    @Test
    void staticMembershipReportsUnexpectedNodes() throws Exception {
        cluster = new ClusterFixture(directory, 3);
        RaftNode foreign = cluster.bootstrap();
        cluster.startAt(3, builder -> builder.awaitJoin());
        RaftNode waiting = cluster.startAt(
                2,
                builder -> builder.members(
                        "node02=" + cluster.raftAddress(2),
                        "node05=" + cluster.raftAddress(1),
                        "node06=" + cluster.raftAddress(3)));
        await().untilAsserted(() -> assertThat(String.join("", waiting.status().notReady()))
                .contains(
                        "members(..) has node05 at " + cluster.raftAddress(1)
                                + ", but node01 is there, in cluster "
                                + foreign.status().clusterId().substring(0, 4),
                        "members(..) has node06 at " + cluster.raftAddress(3) + ", but node03 is there: correct"));
        assertThat(foreign.status().members()).hasSize(1);
    }

    /** The address would be forwarded to the leader and then to the target, and would not fit in any message. */
    @Test
    void oversizedAddressIsRejectedSafely() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        String address = "x".repeat(70_000) + ":3001";
        for (int via : List.of(leader, cluster.follower())) {
            assertThatThrownBy(() ->
                            cluster.node(via).join("node09", address, TIMEOUT).join())
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("is malformed");
            cluster.queue(via).send("goes on");
            assertThat(cluster.node(via).status().failed()).isFalse();
        }
    }

    @Test
    void joinRequiresAdvertisedAddress() throws Exception {
        cluster = new ClusterFixture(directory, 2);
        RaftNode first = cluster.bootstrap();
        cluster.startAt(2, builder -> builder.awaitJoin());
        String alias = cluster.raftAddress(2).replace("localhost", "127.0.0.1");
        assertConflict(
                "node02 responds at " + alias + ", but advertises " + cluster.raftAddress(2), first, "node02", alias);
        assertThat(voters(first)).isEqualTo(1);
    }

    @Test
    void duplicateNodeIdIsRejected() throws Exception {
        cluster = new ClusterFixture(directory, 3);
        RaftNode first = cluster.bootstrap();
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(first, 2);
        try (RaftNode duplicate = outsider("node02", directory.resolve("another"), cluster.raftAddress(3))
                .join(cluster.raftAddress(1))
                .start()) {
            await().until(() -> duplicate
                    .status()
                    .notReady()
                    .toString()
                    .contains("node02 is a member at " + cluster.raftAddress(2)));
            assertThat(voters(first)).isEqualTo(2);
            assertConflict(
                    "node02 is a member at " + cluster.raftAddress(2) + ", and runs there: give the node at "
                            + cluster.raftAddress(3) + " another id and an empty directory",
                    first,
                    "node02",
                    cluster.raftAddress(3));
        }
    }

    @Test
    void threeNodesJoinConcurrentlyThroughDifferentMembers() throws Exception {
        cluster = new ClusterFixture(directory, 4);
        RaftNode first = cluster.bootstrap();
        sendNumbered(1, 20);
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        cluster.startAt(3, builder -> builder.join(cluster.raftAddress(2)));
        cluster.startAt(4, builder -> builder.join(cluster.raftAddress(3)));
        awaitVoters(first, 4);
        cluster.node(4).awaitReady(TIMEOUT);
        assertPollsNumbered(4, 20);
    }

    /** When two clusters come into contact, neither may damage the other's data. */
    private static void assertKeepsServing(RaftNode node, RaftQueue<String> queue) {
        await().during(Duration.ofMillis(2_500)) // members of the other cluster make contact every second
                .until(() -> !node.status().failed());
        assertThat(queue.poll()).isEqualTo("kept");
    }

    /** Both clusters have a node01, as in the manual's walkthrough. */
    @Test
    void mistypedJoinChangesNeitherCluster() throws Exception {
        try (var local = new ClusterFixture(directory.resolve("ours"), 1);
                var foreign = ClusterFixture.started(directory.resolve("theirs"), 3)) {
            RaftNode node = local.bootstrap();
            local.queue(1).send("kept");
            assertConflict("belongs to cluster", node, "node02", foreign.raftAddress(2));
            assertKeepsServing(node, local.queue(1));
        }
    }

    /** The old cluster's members do not know that node01's address has been reassigned. */
    @Test
    void revivedOldClusterDoesNotHarmCurrentOne() throws Exception {
        cluster = ClusterFixture.started(directory.resolve("past"), 3);
        cluster.stopAll();
        try (RaftNode node = outsider("node01", directory.resolve("now"), cluster.raftAddress(1))
                .bootstrap()
                .start()) {
            RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
            queue.send("kept");
            cluster.start(2);
            cluster.start(3);
            await().until(() -> cluster.awaitLeader() > 1);
            assertKeepsServing(node, queue);
        }
    }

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
