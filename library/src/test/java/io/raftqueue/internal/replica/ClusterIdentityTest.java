package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftqueue.MembershipException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.log.disk.SimulatedDisk.PowerCut;
import io.raftqueue.internal.membership.MembershipRequests;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.net.PeerMessage.AdminAnswer;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import io.raftqueue.internal.replica.status.PublishedStatus;
import java.util.List;
import java.util.UUID;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests bootstrapping and joining a cluster, including failures partway through. */
class ClusterIdentityTest {
    private final LoneCore node = new LoneCore();

    private long knocks() {
        long knocks = node.said.stream().filter(Admin.class::isInstance).count();
        node.said.clear();
        return knocks;
    }

    @Test
    void aFoundingMayBeCutOffAtAnyMoment() {
        List<IntPredicate> survivals = List.of(i -> true, i -> false, i -> i % 2 == 0, i -> i % 2 == 1);
        boolean cutOff = true;
        for (int operation = 1; cutOff; operation++) {
            cutOff = false;
            for (IntPredicate survives : survivals) {
                node.disk = new SimulatedDisk().faultIn(operation, SimulatedDisk.Fault.POWER_CUT);
                try {
                    node.pass(node.start(new Begin.Bootstrap()), 500);
                } catch (PowerCut expected) {
                    cutOff = true;
                }
                node.disk = node.disk.crash(survives);
                ReplicaCore again = node.start(new Begin.Bootstrap());
                node.pass(again, 500);
                assertThat(again.ready())
                        .as("cut off at operation %s", operation)
                        .isTrue();
                assertThat(again.consensus.configuration().members()).hasSize(1);
            }
        }
    }

    @Test
    void whoIsCalledByALeaderAndThenForgottenGoesOnAsking() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        node.pass(core, 1_000);
        assertThat(knocks()).isPositive();
        node.hears(
                core,
                new AppendRequest(
                        1, 0, 0, 0, 0, List.of(LoneCore.configuration(1, false), LoneCore.configuration(2, true))));
        for (int i = 0; i < 10; i++) {
            node.pass(core, 400);
            node.hears(core, new Heartbeat(1, i, 1, 0));
        }
        assertThat(knocks()).as("while in contact with a leader").isZero();
        node.pass(core, 10_000);
        assertThat(knocks())
                .as("the entry that added it was lost with that leader")
                .isPositive();
    }

    @Test
    void whoWaitsInVainSaysForWhom() {
        ReplicaCore joining = node.start(new Begin.Join("app1:3001"));
        node.pass(joining, 2_000);
        assertThat(node.status(joining).notReady().toString())
                .contains("waiting for a member at app1:3001", "join through another one");
        assertThat(new PublishedStatus(new CoreStatusSource(joining)).situation())
                .as("the reason that callers see")
                .contains("waiting for a member at app1:3001");
    }

    @Test
    void whoReadsOfTheTimeBeforeItCameWasNotRemoved() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        node.hears(core, new AppendRequest(1, 0, 0, 1, 0, List.of(LoneCore.configuration(1, false))));
        assertThat(node.status(core).removed()).isFalse();
        assertThat(node.status(core).notReady()).containsExactly("catching up: not a member yet, applied 1");
        node.hears(core, new AppendRequest(1, 1, 1, 2, 0, List.of(LoneCore.configuration(2, true))));
        assertThat(node.status(core).removed()).isFalse();
        node.hears(core, new AppendRequest(1, 2, 1, 3, 0, List.of(LoneCore.configuration(3, false))));
        assertThat(node.status(core).removed()).isTrue();
        assertThat(node.status(core).notReady().toString()).contains("removed from cluster");
    }

    /** The next leader may not know the learner, and nobody repeats the join request for a node that only waits. */
    @Test
    void aLearnerWhoseLeaderIsGoneSaysMoreThanThatItCatchesUp() {
        ReplicaCore core = node.start(new Begin.AwaitJoin());
        node.hears(core, new AppendRequest(1, 0, 0, 1, 0, List.of(LoneCore.configuration(1, true))));
        assertThat(node.status(core).notReady()).containsExactly("catching up: a learner, applied 1");
        node.pass(core, 5_000);
        assertThat(node.status(core).notReady())
                .containsExactly(
                        "catching up: a learner, applied 1; no leader is replicating to it: join it again if this persists");
        node.receives(
                core,
                new AdminAnswer(
                        MembershipRequests.BY_NEWCOMER, AdminAnswer.Outcome.UNKNOWN_MEMBER, "node02 was removed"));
        assertThat(node.status(core).notReady().toString()).contains("node02 was removed");
    }

    private void readsOfItsRemoval(ReplicaCore core, long commitIndex) {
        node.hears(
                core,
                new AppendRequest(
                        1,
                        0,
                        0,
                        commitIndex,
                        0,
                        List.of(
                                LoneCore.configuration(1, false),
                                LoneCore.configuration(2, true),
                                LoneCore.configuration(3, false))));
    }

    /** Until the removal is committed, the others may still need this node. */
    @Test
    void aRemovalIsToldOnceItIsCommitted() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        readsOfItsRemoval(core, 2);
        assertThat(node.status(core).removed()).isFalse();
        assertThat(node.status(core).notReady())
                .containsExactly(
                        "being removed from cluster 0000, which is not known to be committed: do not stop it yet");
        node.hears(core, new Heartbeat(1, 1, 3, 0));
        assertThat(node.status(core).removed()).isTrue();
    }

    @Test
    void aRemovalOfAnEarlierRunIsToldOnceTheLeaderSaysSo() {
        readsOfItsRemoval(node.start(new Begin.Join("app1:3001")), 3);
        node.disk = node.disk.killed();
        ReplicaCore again = node.start(new Begin.Join("app1:3001"));
        assertThat(node.status(again).removed()).isFalse();
        long told = node.membersChanged;
        node.receives(
                again,
                new AdminAnswer(
                        MembershipRequests.BY_NEWCOMER, AdminAnswer.Outcome.UNKNOWN_MEMBER, "node02 was removed"));
        assertThat(node.status(again).removed()).isTrue();
        assertThat(node.membersChanged).isEqualTo(told + 1);
        node.hears(again, new AppendRequest(1, 3, 1, 4, 0, List.of(LoneCore.configuration(4, true))));
        assertThat(node.status(again).removed()).as("added again").isFalse();
    }

    @Test
    void whoWasRemovedDoesNotComeBackByItself() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        readsOfItsRemoval(core, 3);
        node.said.clear();
        node.pass(core, 20_000);
        assertThat(knocks()).isZero();
        node.disk = node.disk.killed();
        node.pass(node.start(new Begin.Join("app1:3001")), 20_000);
        assertThat(knocks()).as("nor after a restart").isZero();
    }

    /** Otherwise the stale rejection would be reported as the cause of later problems. */
    @Test
    void whatTheClusterHadAgainstANodeIsForgottenOnceItIsSentEntries() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        node.hears(core, new AppendRequest(1, 0, 0, 1, 0, List.of(LoneCore.voters(1))));
        node.receives(
                core,
                new AdminAnswer(MembershipRequests.BY_NEWCOMER, AdminAnswer.Outcome.CONFLICT, "stop one of them"));
        assertThat(core.membership.cluster().refusal()).contains("stop one of them");
        node.hears(core, new AppendRequest(1, 1, 1, 2, 0, List.of(LoneCore.voters(2))));
        assertThat(core.membership.cluster().refusal()).isNull();
    }

    private void isClaimedByAnOlderCluster(ReplicaCore core) {
        UUID older = new UUID(0x01D, 1);
        for (PeerMessage message : List.of(
                new PeerMessage.Presence(false),
                new HelloAnswer("node01", "app1:3001", "app1:3000", older, true, "node01", "app1:3001", "app1:3001"))) {
            core.receive(
                    new PeerMessage.Envelope(older, LoneCore.LEADER, "node01", "app1:3001", LoneCore.SELF, message));
        }
    }

    /** While its first entry is still being written, the node must not report that it keeps its cluster. */
    @Test
    void whoBeganAnewByMistakeHearsOneAdviceHoweverSlowItsDisk() {
        Logger door = (Logger) LoggerFactory.getLogger(MembershipRequests.class.getPackageName());
        var lines = new ListAppender<ILoggingEvent>();
        lines.start();
        door.addAppender(lines);
        try {
            ReplicaCore core = node.start(new Begin.Bootstrap());
            assertThat(core.log.lastIndex()).isPositive();
            isClaimedByAnOlderCluster(core);
            assertThat(lines.list).isEmpty();

            node.pass(core, 1_000);

            assertThatThrownBy(() -> isClaimedByAnOlderCluster(core))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("start it without -leader, with -paddr=app1:3000");
            assertThat(lines.list).isEmpty();
        } finally {
            door.detachAppender(lines);
        }
    }

    /**
     * The node received nothing during the stall, and must not store anything before the older cluster can reach it.
     */
    @Test
    void aNewClusterThatStoodStillWaitsOnForAnOlderOne() {
        ReplicaCore core = node.start(new Begin.Bootstrap());
        node.pass(core, 500);
        node.now += 5_000 * LoneCore.MILLI;
        node.pass(core, 20);
        assertThat(core.membership.cluster().awaitsOlderCluster()).isTrue();
        node.pass(core, 1_000);
        assertThat(core.membership.cluster().awaitsOlderCluster()).isFalse();
    }
}
