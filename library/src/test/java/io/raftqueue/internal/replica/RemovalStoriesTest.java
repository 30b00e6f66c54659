package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MemberStatus;
import io.raftqueue.MembershipException;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.status.PublishedStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Join and remove requests must report their true outcome and cause little traffic. */
class RemovalStoriesTest {
    private final NodeStory story = new NodeStory(3);

    @Test
    void aRemovalThatWasBegunIsNotCalledUnchanged() {
        SimulatedMember leader = story.leader();
        SimulatedMember gone = story.followers().get(0);
        story.network = (to, message) -> false;
        CompletableFuture<JoinOutcome> removal = new CompletableFuture<>();
        leader.core
                .membership
                .requests()
                .add(Admin.Kind.REMOVE, gone.name, "", false, removal, leader.now() + 100_000_000L, leader.now());
        story.within(2, removal::isDone);
        story.network = (to, message) -> true;
        story.within(
                30,
                () -> leader.core.consensus.configuration().members().size() == 2
                        && leader.core.consensus.configurationCommitted());
        assertThat(removal.handle((done, why) -> why).join()).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void theLeaderIsRemovedThoughTheNextOneHasNotHeardEverybodyYet() {
        SimulatedMember leader = story.leader();
        SimulatedMember next = story.followers().get(0);
        SimulatedMember slow = story.followers().get(1);
        story.network = (to, message) -> to != slow;
        story.answered(story.send(leader, 10, 5)); // so that the slow member is not chosen as the next leader

        CompletableFuture<JoinOutcome> removal = story.ask(next, Admin.Kind.REMOVE, leader, 10);
        story.within(1, next.core::ready);
        for (int i = 0; i < 30; i++) {
            story.step();
        }
        assertThat(removal).isNotDone();
        story.network = (to, message) -> true;
        story.within(5, removal::isDone);

        assertThat(removal).isCompleted();
        assertThat(members(next)).isEqualTo(2);
    }

    /** One member's Raft port is closed: it can send but receives nothing, so it cannot become leader. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void theLeaderIsRemovedThoughOneMemberIsDeaf(int which) {
        NodeStory four = new NodeStory(4);
        SimulatedMember leader = four.leader();
        SimulatedMember deaf = four.followers().get(which);
        four.network = (to, message) -> to != deaf;

        CompletableFuture<JoinOutcome> removal = four.ask(leader, Admin.Kind.REMOVE, leader, 10);
        four.within(10, removal::isDone);

        assertThat(removal).isCompleted();
        assertThat(members(four.leader())).isEqualTo(3);
    }

    /** The member responds to the leader, so only its election attempt reveals that it cannot become leader. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void theLeaderIsRemovedThoughOneMemberHearsOnlyTheLeader(int which) {
        NodeStory four = new NodeStory(4);
        SimulatedMember leader = four.leader();
        SimulatedMember deaf = four.followers().get(which);
        four.nodes.members.stream()
                .filter(m -> m != leader && m != deaf)
                .forEach(m -> four.nodes.network.cut(m.slot, deaf.slot));

        CompletableFuture<JoinOutcome> removal = four.ask(leader, Admin.Kind.REMOVE, leader, 20);
        four.within(20, removal::isDone);

        assertThat(removal).isCompleted();
    }

    /** The reachable count tells operators how many more members may fail. */
    @Test
    void whoAnswersTheLeaderNothingIsNotReachable() {
        SimulatedMember leader = story.leader();
        SimulatedMember deaf = story.followers().get(0);
        var board = new PublishedStatus(new CoreStatusSource(leader.core));
        story.network = (to, message) -> to != deaf;
        story.passes(5);
        board.post(leader.now(), true);

        assertThat(board.status().members())
                .filteredOn(m -> !m.reachable())
                .extracting(MemberStatus::id)
                .containsExactly(deaf.name);
        assertThat(board.status().figures()).containsEntry(NodeFigure.VOTERS_REACHABLE.key(), 2.0);
    }

    @Test
    void aRemovalThatWouldCostTheMajorityIsRefusedBeforeItsCallerGoes() {
        SimulatedMember leader = story.leader();
        SimulatedMember dead = story.followers().get(0);
        SimulatedMember alive = story.followers().get(1);
        story.nodes.crash(dead, false);
        story.passes(5);

        CompletableFuture<JoinOutcome> removal = story.ask(leader, Admin.Kind.REMOVE, alive, 10);
        story.within(3, removal::isDone);

        assertThat(removal.handle((done, why) -> why).join()).hasMessageContaining("bring members back first");
        assertThat(members(leader)).isEqualTo(3);
    }

    @Test
    void aRemovalEndsAJoinOfTheSameNodeThatIsStillUnderWay() {
        aRemovalEndsAJoin(false);
    }

    @Test
    void soItDoesWhenTheJoinIsAskedForAgainBecauseItsAnswerWasLost() {
        aRemovalEndsAJoin(true);
    }

    private void aRemovalEndsAJoin(boolean firstAnswerIsLost) {
        SimulatedMember leader = story.leader();
        SimulatedMember asked = story.followers().get(0);
        SimulatedMember newcomer = story.nodes.join(new Begin.AwaitJoin());
        AtomicBoolean loses = new AtomicBoolean(firstAnswerIsLost);
        // The new node identifies itself and receives nothing else, so it remains a lagging learner.
        story.network = (to, message) -> to == newcomer
                ? message instanceof PeerMessage.Hello
                : !(message instanceof PeerMessage.AdminAnswer && loses.getAndSet(false));
        CompletableFuture<JoinOutcome> join = story.ask(asked, Admin.Kind.JOIN, newcomer, 30);
        story.within(5, () -> members(leader) == 4);

        CompletableFuture<JoinOutcome> removal = story.ask(leader, Admin.Kind.REMOVE, newcomer, 10);
        story.within(10, removal::isDone);
        story.passes(30);

        assertThat(removal).isCompleted();
        assertThat(loses).isFalse();
        assertThat(members(leader)).isEqualTo(3);
        assertThat(join.handle((done, why) -> why).join())
                .isInstanceOfSatisfying(
                        MembershipException.class, e -> assertThat(e.reason()).isEqualTo(Reason.CONFLICT))
                .hasMessageContaining("its removal was asked for after this join");
    }

    /**
     * The node retries its join every second, as an embedded node does, and would rejoin at once unless it is notified.
     */
    @Test
    void whoIsRemovedWhileItJoinsStaysOutUntilItIsJoinedAgain() {
        SimulatedMember leader = story.leader();
        SimulatedMember newcomer = story.nodes.join(new Begin.Join(leader.address));
        story.network = (to, message) ->
                to != newcomer || message instanceof PeerMessage.Hello || message instanceof PeerMessage.AdminAnswer;
        story.within(5, () -> members(leader) == 4);

        CompletableFuture<JoinOutcome> removal = story.ask(leader, Admin.Kind.REMOVE, newcomer, 10);
        story.within(10, removal::isDone);
        story.network = (to, message) -> true;
        story.passes(10);
        assertThat(members(leader)).isEqualTo(3);

        CompletableFuture<JoinOutcome> again = story.ask(leader, Admin.Kind.JOIN, newcomer, 10);
        story.within(10, again::isDone);
        assertThat(again).isCompletedWithValue(JoinOutcome.VOTER);
    }

    /** Like the server launcher, the caller joins through a member and has just received CATCHING_UP. */
    @Test
    void aRemovalBetweenTwoRequestsOfOneJoinCounts() {
        SimulatedMember leader = story.leader();
        SimulatedMember newcomer = story.nodes.join(new Begin.AwaitJoin());
        story.network = (to, message) -> to != newcomer || message instanceof PeerMessage.Hello;
        CompletableFuture<JoinOutcome> join = story.ask(leader, Admin.Kind.JOIN, newcomer, 2);
        story.within(5, join::isDone);
        assertThat(join).isCompletedWithValue(JoinOutcome.CATCHING_UP);

        CompletableFuture<JoinOutcome> removal = story.ask(leader, Admin.Kind.REMOVE, newcomer, 10);
        story.within(10, removal::isDone);
        CompletableFuture<JoinOutcome> next = story.ask(story.followers().get(0), Admin.Kind.JOIN, newcomer, 10);
        story.within(10, next::isDone);

        assertThat(next.handle((done, why) -> why).join()).hasMessageContaining("its removal was asked for after");
        assertThat(members(leader)).isEqualTo(3);
    }

    /** Reporting "unknown member, not applied" would be wrong, because the removal cancelled the join. */
    @Test
    void aRemovalThatOnlyEndsAJoinIsDone() {
        SimulatedMember leader = story.leader();
        SimulatedMember newcomer = story.nodes.join(new Begin.AwaitJoin());
        story.network = (to, message) -> to != newcomer;
        CompletableFuture<JoinOutcome> join = story.ask(leader, Admin.Kind.JOIN, newcomer, 10);
        story.step();

        CompletableFuture<JoinOutcome> removal = story.ask(leader, Admin.Kind.REMOVE, newcomer, 10);
        story.within(1, () -> removal.isDone() && join.isDone());

        assertThat(join).isCompletedExceptionally();
        assertThat(removal).isCompleted();
    }

    /** Its session ended with its membership, so its commands will never be applied and callers may retry elsewhere. */
    @Test
    void whatARemovedMemberHasUnderWayIsEndedAtOnce() {
        SimulatedMember leader = story.leader();
        SimulatedMember gone = story.followers().get(0);
        story.answered(story.send(gone, 10, 5));
        story.network = (to, message) -> !(message instanceof PeerMessage.Forward);
        CompletableFuture<Result> send = story.send(gone, 10, 60);
        story.passes(1);
        CompletableFuture<JoinOutcome> removal = story.ask(leader, Admin.Kind.REMOVE, gone, 10);
        story.within(10, removal::isDone);
        story.within(3, send::isDone);

        assertThat(send.handle((done, why) -> why).join())
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("was removed from its cluster");
    }

    /** If every retry were forwarded, two removed members would send each other hundreds of requests per second. */
    @Test
    void aRequestThatIsRepeatedIsPassedOnOnce() {
        SimulatedMember leader = story.leader();
        AtomicInteger passedOn = new AtomicInteger();
        story.network = (to, message) -> {
            boolean lost = to == leader && message instanceof Admin;
            passedOn.addAndGet(lost ? 1 : 0);
            return !lost;
        };
        story.nodes.join(new Begin.Join(story.followers().get(0).address));
        story.passes(9);

        assertThat(passedOn).satisfies(n -> assertThat(n.get()).isBetween(10, 20)); // twice per second
    }

    private enum Since {
        THE_LEADER_DIED,
        IT_WAS_STARTED_AGAIN,
        A_NODE_LEADS_THAT_IT_DOES_NOT_KNOW
    }

    /** The removed member may be the only address that the new node knows. */
    @ParameterizedTest
    @EnumSource
    void aNewcomerComesInThroughARemovedMember(Since since) {
        NodeStory five = new NodeStory(5);
        SimulatedMember gone = five.followers().get(0);
        CompletableFuture<JoinOutcome> removal = five.ask(five.leader(), Admin.Kind.REMOVE, gone, 10);
        five.within(10, removal::isDone);
        five.passes(1);
        switch (since) {
            case THE_LEADER_DIED -> five.nodes.crash(five.leader(), false);
            case IT_WAS_STARTED_AGAIN -> restart(five, gone);
            case A_NODE_LEADS_THAT_IT_DOES_NOT_KNOW -> {
                SimulatedMember known = five.leader();
                SimulatedMember unknown = five.nodes.join(new Begin.Join(known.address));
                five.within(10, () -> isVoter(five, unknown));
                known.core.membership.reach().handOver(unknown.incarnation()::equals, known.now());
                five.within(5, () -> five.leaderOrNull() == unknown);
                five.nodes.crash(known, false);
            }
        }

        comesInThrough(five, gone);
    }

    @Test
    void aNewcomerComesInThroughAMemberThatDoesNotKnowThatItWasRemoved() {
        SimulatedMember away = story.followers().get(0);
        story.nodes.crash(away, false);
        CompletableFuture<JoinOutcome> removal = story.ask(story.leader(), Admin.Kind.REMOVE, away, 10);
        story.within(10, removal::isDone);
        story.passes(5);
        story.nodes.start(away);

        comesInThrough(story, away);
    }

    /** The entry that added the member has been compacted, so only its snapshot shows that it was a member. */
    @Test
    void whoWasRemovedStaysOutWhenItIsStartedAgainFromASnapshot() {
        SimulatedMember gone = story.followers().get(0);
        for (int i = 0; i < 60; i++) {
            story.answered(story.send(story.leader(), 2_000, 10));
        }
        story.answered(story.submit(story.leader(), new Command.Purge(NodeStory.QUEUE), 10));
        gone.core.snapshots.take();
        story.within(30, () -> gone.core.log.firstIndex() > 1);
        story.passes(5);
        CompletableFuture<JoinOutcome> removal = story.ask(story.leader(), Admin.Kind.REMOVE, gone, 10);
        story.within(10, removal::isDone);
        story.passes(1);
        gone.begin = new Begin.Join(story.leader().address);
        restart(story, gone);
        story.passes(10);

        assertThat(members(story.leader())).isEqualTo(2);
    }

    private static void restart(NodeStory story, SimulatedMember m) {
        story.nodes.crash(m, false);
        story.nodes.start(m);
    }

    private static void comesInThrough(NodeStory story, SimulatedMember asked) {
        SimulatedMember newcomer = story.nodes.join(new Begin.Join(asked.address));
        story.within(10, () -> isVoter(story, newcomer));
    }

    private static boolean isVoter(NodeStory story, SimulatedMember m) {
        SimulatedMember leader = story.leaderOrNull();
        return leader != null && leader.core.consensus.configuration().isVoter(m.incarnation());
    }

    private static int members(SimulatedMember leader) {
        return leader.core.consensus.configuration().members().size();
    }
}
