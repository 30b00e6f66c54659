package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.IsolatedCore.THIRD;
import static io.raftqueue.internal.engine.replica.IsolatedCore.configuration;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.PowerCut;
import io.raftqueue.internal.engine.membership.MembershipRequests;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests bootstrapping and joining a cluster, including failures partway through. */
@Tag("deterministic")
class ClusterIdentityTest {
    private final IsolatedCore node = new IsolatedCore();

    private long joinRequests() {
        return takeSent(Admin.class::isInstance);
    }

    /** Counts the matching messages that were sent since the last call. */
    private long takeSent(Predicate<PeerMessage> matches) {
        long count = node.sentMessages.stream().filter(matches).count();
        node.sentMessages.clear();
        return count;
    }

    @Test
    void bootstrapSurvivesPowerCutAtAnyPoint() {
        List<IntPredicate> survivals = List.of(i -> true, i -> false, i -> i % 2 == 0, i -> i % 2 == 1);
        boolean cutOff = true;
        for (int operation = 1; cutOff; operation++) {
            cutOff = false;
            for (IntPredicate survives : survivals) {
                node.disk = new SimulatedDisk().faultIn(operation, SimulatedDisk.Fault.POWER_CUT);
                try {
                    node.advance(node.start(new Begin.Bootstrap()), 500);
                } catch (PowerCut expected) {
                    cutOff = true;
                }
                node.disk = node.disk.crash(survives);
                ReplicaCore restarted = node.start(new Begin.Bootstrap());
                node.advance(restarted, 500);
                assertThat(restarted.ready())
                        .as("cut off at operation %s", operation)
                        .isTrue();
                assertThat(restarted.consensus.configuration().members()).hasSize(1);
            }
        }
    }

    @Test
    void joinIsRetriedAfterLeaderIsLost() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        node.advance(core, 1_000);
        assertThat(joinRequests()).isPositive();
        node.receiveFromLeader(
                core, new AppendRequest(1, 0, 0, 0, 0, List.of(configuration(1, false), configuration(2, true))));
        for (int i = 0; i < 10; i++) {
            node.advance(core, 400);
            node.receiveFromLeader(core, new Heartbeat(1, i, 1, 0));
        }
        assertThat(joinRequests()).as("while in contact with a leader").isZero();
        node.advance(core, 10_000);
        assertThat(joinRequests())
                .as("the entry that added it was lost with that leader")
                .isPositive();
    }

    @Test
    void pendingJoinReportsItsTarget() {
        ReplicaCore joining = node.start(new Begin.Join("app1:3001"));
        node.advance(joining, 2_000);
        assertThat(node.status(joining).notReady().toString())
                .contains("waiting for a member at app1:3001", "join through another one");
        assertThat(new PublishedStatus(new CoreStatusSource(joining)).describeNode())
                .as("the reason that callers see")
                .contains("waiting for a member at app1:3001");
    }

    @Test
    void configurationBeforeJoinIsNotARemoval() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        node.receiveCommitted(core, configuration(1, false));
        assertThat(node.status(core).removed()).isFalse();
        assertThat(node.status(core).notReady()).containsExactly("catching up: not a member yet, applied 1");
        node.receiveCommitted(core, configuration(2, true));
        assertThat(node.status(core).removed()).isFalse();
        node.receiveCommitted(core, configuration(3, false));
        assertThat(node.status(core).removed()).isTrue();
        assertThat(node.status(core).notReady().toString()).contains("removed from cluster");
    }

    /** The next leader may not know the learner, and nobody repeats the join request for a node that only waits. */
    @Test
    void learnerReportsMissingLeader() {
        ReplicaCore core = node.start(new Begin.AwaitJoin());
        node.receiveCommitted(core, configuration(1, true));
        assertThat(node.status(core).notReady()).containsExactly("catching up: a learner, applied 1");
        node.advance(core, 5_000);
        assertThat(node.status(core).notReady())
                .containsExactly(
                        "catching up: a learner, applied 1; no leader is replicating to it: join it again if this persists");
        node.receive(core, removalNotice());
        assertThat(node.status(core).notReady().toString()).contains("node02 was removed");
    }

    private static AdminResponse removalNotice() {
        return new AdminResponse(
                MembershipRequests.SELF_JOIN_REQUEST_ID, AdminResponse.Status.UNKNOWN_MEMBER, "node02 was removed");
    }

    private void replicateRemoval(ReplicaCore core, long commitIndex) {
        node.receiveFromLeader(
                core,
                new AppendRequest(
                        1,
                        0,
                        0,
                        commitIndex,
                        0,
                        List.of(configuration(1, false), configuration(2, true), configuration(3, false))));
    }

    /** Until the removal is committed, the others may still need this node. */
    @Test
    void removalIsReportedAfterCommit() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        replicateRemoval(core, 2);
        assertThat(node.status(core).removed()).isFalse();
        assertThat(node.status(core).notReady())
                .containsExactly(
                        "being removed from cluster 0000, which is not known to be committed: do not stop it yet");
        node.receiveFromLeader(core, new Heartbeat(1, 1, 3, 0));
        assertThat(node.status(core).removed()).isTrue();
    }

    @Test
    void removalBeforeRestartIsReportedWhenLeaderConfirms() {
        replicateRemoval(node.start(new Begin.Join("app1:3001")), 3);
        node.disk = node.disk.killed();
        ReplicaCore restarted = node.start(new Begin.Join("app1:3001"));
        assertThat(node.status(restarted).removed()).isFalse();
        long notifications = node.membersChanged;
        node.receive(restarted, removalNotice());
        assertThat(node.status(restarted).removed()).isTrue();
        assertThat(node.membersChanged).isEqualTo(notifications + 1);
        node.receiveCommitted(restarted, configuration(4, true));
        assertThat(node.status(restarted).removed()).as("added again").isFalse();
    }

    /** The leader no longer replicates to it, so its log never shows that the removal is committed. */
    @Test
    void removedVoterCampaignsOnlyWhileNoLeaderRejectsIt() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        var entries = List.of(IsolatedCore.voters(1), configuration(2, false));
        node.receiveFromLeader(core, new AppendRequest(1, 0, 0, 1, 0, entries));
        node.advance(core, 3_000);
        assertThat(preVoteRequests()).isPositive();

        for (int second = 0; second < 5; second++) {
            node.receive(core, removalNotice());
            node.advance(core, 980);
        }
        assertThat(preVoteRequests()).isZero();

        node.advance(core, 2_000);
        assertThat(preVoteRequests()).isPositive();
    }

    private long preVoteRequests() {
        return takeSent(sent ->
                sent instanceof PeerMessage.Consensus raft && raft.envelope().message() instanceof PreVoteRequest);
    }

    @Test
    void removedNodeDoesNotRejoinAutomatically() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        replicateRemoval(core, 3);
        node.sentMessages.clear();
        node.advance(core, 20_000);
        assertThat(joinRequests()).isZero();
        node.disk = node.disk.killed();
        node.advance(node.start(new Begin.Join("app1:3001")), 20_000);
        assertThat(joinRequests()).as("nor after a restart").isZero();
    }

    /** Otherwise the stale rejection would be reported as the cause of later problems. */
    @Test
    void rejectionIsClearedWhenEntriesArrive() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        node.receiveCommitted(core, IsolatedCore.voters(1));
        node.receive(
                core,
                new AdminResponse(
                        MembershipRequests.SELF_JOIN_REQUEST_ID, AdminResponse.Status.CONFLICT, "stop one of them"));
        assertThat(core.membership.cluster().joinProblem().text()).contains("stop one of them");
        node.receiveCommitted(core, IsolatedCore.voters(2));
        assertThat(core.membership.cluster().joinProblem()).isNull();
    }

    private void receiveClaimFromOlderCluster(ReplicaCore core) {
        UUID older = new UUID(0x01D, 1);
        for (PeerMessage message : List.of(
                new PeerMessage.Presence(false),
                new HelloResponse(
                        "node01", "app1:3001", "app1:3000", older, true, "node01", "app1:3001", "app1:3001"))) {
            core.receive(new PeerMessage.Envelope(
                    older, IsolatedCore.LEADER, "node01", "app1:3001", IsolatedCore.SELF, message));
        }
    }

    /** While its first entry is still being written, the node must not report that it keeps its cluster. */
    @Test
    void mistakenBootstrapGetsConsistentAdviceOnSlowDisk() {
        try (var lines = new LoggedLines(MembershipRequests.class.getPackageName())) {
            ReplicaCore core = node.start(new Begin.Bootstrap());
            assertThat(core.log.lastIndex()).isPositive();
            receiveClaimFromOlderCluster(core);
            assertThat(lines.messages()).isEmpty();

            node.advance(core, 1_000);

            assertThatThrownBy(() -> receiveClaimFromOlderCluster(core))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("start it without bootstrap(), with join(\"app1:3001\")");
            assertThat(lines.messages()).isEmpty();
        }
    }

    /**
     * The node received nothing during the stall, and must not store anything before the older cluster can reach it.
     */
    @Test
    void stallExtendsWaitForOlderCluster() {
        ReplicaCore core = node.start(new Begin.Bootstrap());
        node.advance(core, 500);
        node.now += 5_000 * IsolatedCore.MILLI;
        node.advance(core, 20);
        assertThat(core.membership.cluster().awaitsOlderCluster()).isTrue();
        node.advance(core, 1_000);
        assertThat(core.membership.cluster().awaitsOlderCluster()).isFalse();
    }

    @Test
    void newMemberStopsOnlyIfMostOthersUseTheOtherTransport() {
        ReplicaCore core = node.start(new Begin.Members(List.of("node01=app1:3001", "node03=app3:3001")));
        node.otherTransport = Set.of("app1:3001");
        node.advance(core, 100);

        node.otherTransport = Set.of("app1:3001", "app3:3001");
        assertThatThrownBy(() -> node.tick(core)).hasMessageContaining("cluster at app1:3001, app3:3001 uses jgroups");
    }

    @Test
    void emptyClusterRejectsAJoinerOnTheOtherTransportAndYieldsToAClusterOnIt() {
        ReplicaCore core = node.start(new Begin.Bootstrap());
        node.otherTransport = Set.of("app3:3001");
        var join = new CompletableFuture<JoinOutcome>();
        core.membership
                .requests()
                .add(Admin.Kind.JOIN, "node03", "app3:3001", false, join, Long.MAX_VALUE / 2, node.now);
        node.advance(core, 6_000);
        assertThatThrownBy(() -> join.getNow(null)).hasMessageContaining("and the node at app3:3001 does not");

        node.claimed = true;
        assertThatThrownBy(() -> node.tick(core)).hasMessageContaining("has a member at app2:3001 uses jgroups");
    }

    @Test
    void messagesOfAnotherClusterOrForAnEarlierIncarnationHaveNoEffect() {
        ReplicaCore core = node.start(new Begin.AwaitJoin());
        node.receiveCommitted(core, IsolatedCore.threeVoters(1));
        UUID other = new UUID(9, 9);
        var time = new PeerMessage.WallClockTime(1);

        for (var message : List.of(time, new PeerMessage.Presence(false), new PeerMessage.Damaged())) {
            core.receive(new PeerMessage.Envelope(other, THIRD, "node03", "app3:3001", IsolatedCore.SELF, message));
        }
        for (var message : List.of(time, removalNotice())) {
            core.receive(new PeerMessage.Envelope(IsolatedCore.CLUSTER, THIRD, "node03", "app3:3001", other, message));
        }

        assertThat(core.membership.health().isUp(THIRD, node.now)).isFalse();
        assertThat(core.membership.damage().isVoterDamagedBesides(IsolatedCore.LEADER))
                .isFalse();
        assertThat(core.membership.joinProblem()).isNull();
    }
}
