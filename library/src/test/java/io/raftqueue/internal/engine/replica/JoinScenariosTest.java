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
import io.raftqueue.RaftNode;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests accepted and rejected joins on real nodes over loopback. */
@Tag("slow")
class JoinScenariosTest extends ClusterTestBase<ClusterFixture> {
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
}
