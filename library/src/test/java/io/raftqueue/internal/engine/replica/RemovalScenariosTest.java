package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCode;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MemberStatus;
import io.raftqueue.MembershipException;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.MemberReport;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Join and remove requests must report their true outcome and cause little traffic. */
@Tag("deterministic")
class RemovalScenariosTest {
    private final NodeScenario scenario = new NodeScenario(3);
    private final SimulatedMember leader = scenario.leader();

    @Test
    void timedOutRemovalHasUnknownOutcome() {
        SimulatedMember removed = scenario.followers().get(0);
        scenario.network = (to, message) -> false;
        var removal = leader.requestChange(Admin.Kind.REMOVE, removed.name, "", 100_000_000L);
        scenario.within(2, removal::isDone);
        scenario.network = (to, message) -> true;
        scenario.within(
                30,
                () -> leader.core.consensus.configuration().members().size() == 2
                        && leader.core.consensus.configurationCommitted());
        assertThat(failureOf(removal)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void memberWhoseRemovalIsPendingStillHearsFromTheOthers() {
        NodeScenario five = new NodeScenario(5);
        SimulatedMember first = five.leader();
        SimulatedMember leaving = five.followers().get(0);
        five.advance(1);
        var lagging = five.followers().subList(1, 3);
        five.network = (to, message) -> !(lagging.contains(to) && isAppend(message));

        var removal = five.requestChange(first, Admin.Kind.REMOVE, leaving, 30);
        five.advance(5);

        assertThat(removal).isNotDone();
        assertThat(members(leaving)).isEqualTo(4);
        assertThat(leaving.status().members()).allMatch(MemberStatus::reachable);
    }

    /** It would reach the successor, which would connect to itself. With TLS, another name fails the link's check. */
    @Test
    void memberThatIsBeingReplacedAtItsAddressGetsNoPresence() {
        NodeScenario five = new NodeScenario(5);
        SimulatedMember first = five.leader();
        SimulatedMember replaced = five.followers().get(0);
        var former = replaced.incarnation();
        five.advance(1);
        var lagging = five.followers().subList(1, 3);
        five.network = (to, message) -> !(lagging.contains(to) && isAppend(message));
        five.nodes.wipe(replaced);
        replaced.begin = new Begin.AwaitJoin();
        five.nodes.start(replaced);
        var join = five.requestChange(first, Admin.Kind.JOIN, replaced, 30);
        five.advance(1);

        var senders = new HashSet<String>();
        five.nodes.rewriteMessages(e -> {
            if (e.message() instanceof PeerMessage.Presence && former.equals(e.target())) {
                senders.add(e.senderId());
            }
            return e.message();
        });
        five.advance(3);

        assertThat(join).isNotDone();
        assertThat(senders).containsOnly(lagging.get(0).name, lagging.get(1).name); // they do not know the successor
    }

    /** The second removal finds the disk full, which ends the leadership while the third is next in line. */
    @Test
    void waitingRemovalsContinueOnNextLeaderIfOneFindsTheDiskFull() {
        NodeScenario six = new NodeScenario(6);
        SimulatedMember first = six.leader();
        six.advance(1);
        var removals = six.followers().stream()
                .limit(3)
                .map(removed -> six.requestChange(first, Admin.Kind.REMOVE, removed, 30))
                .toList();
        six.within(1, () -> members(first) == 5 && first.core.consensus.configurationCommitted());
        first.core.consensus.propose(new byte[1_000_000], six.nodes.now); // needs a new segment
        first.disk.fillAllBut(0);

        six.within(1, () -> !first.leads());
        first.disk.deleteForeignFiles();
        six.within(30, () -> removals.stream().allMatch(CompletableFuture::isDone));

        assertThat(six.nodes.violations).isEmpty();
        assertThat(members(six.leader())).isEqualTo(3);
    }

    @Test
    void leaderRemovalWaitsForSuccessorToContactPeers() {
        SimulatedMember next = scenario.followers().get(0);
        SimulatedMember slow = scenario.followers().get(1);
        scenario.network = (to, message) -> to != slow;
        scenario.awaitResult(scenario.send(leader, 10, 5)); // so that the slow member is not chosen as the next leader

        CompletableFuture<JoinOutcome> removal = scenario.requestChange(next, Admin.Kind.REMOVE, leader, 10);
        scenario.within(1, next.core::ready);
        scenario.step(30);
        assertThat(removal).isNotDone();
        scenario.network = (to, message) -> true;
        scenario.within(5, removal::isDone);

        assertThat(removal).isCompleted();
        assertThat(members(next)).isEqualTo(2);
    }

    /** One member's Raft port is closed: it can send but receives nothing, so it cannot become leader. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void leaderIsRemovedDespiteUnreachableMember(int which) {
        NodeScenario four = new NodeScenario(4);
        SimulatedMember first = four.leader();
        SimulatedMember unreachable = four.followers().get(which);
        four.network = (to, message) -> to != unreachable;

        var removal = four.awaitChange(first, Admin.Kind.REMOVE, first, 10);

        assertThat(removal).isCompleted();
        assertThat(members(four.leader())).isEqualTo(3);
    }

    /** The member responds to the leader, so only its election attempt reveals that it cannot become leader. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void leaderIsRemovedDespitePartiallyConnectedMember(int which) {
        NodeScenario four = new NodeScenario(4);
        SimulatedMember first = four.leader();
        SimulatedMember unreachable = four.followers().get(which);
        four.nodes.members.stream()
                .filter(m -> m != first && m != unreachable)
                .forEach(m -> four.nodes.network.cut(m.slot, unreachable.slot));

        var removal = four.awaitChange(first, Admin.Kind.REMOVE, first, 20);

        assertThat(removal).isCompleted();
    }

    /** The reachable count tells operators how many more members may fail. */
    @Test
    void unresponsiveMemberIsReportedUnreachable() {
        SimulatedMember unreachable = scenario.followers().get(0);
        scenario.network = (to, message) -> to != unreachable;
        scenario.advance(5);
        NodeStatus status = leader.status();

        assertThat(status.members())
                .filteredOn(m -> !m.reachable())
                .extracting(MemberStatus::id)
                .containsExactly(unreachable.name);
        assertThat(status.figures()).containsEntry(NodeFigure.VOTERS_REACHABLE.key(), 2.0);
    }

    @Test
    void removalThatWouldLoseQuorumIsRejectedBeforeTimeout() {
        SimulatedMember dead = scenario.followers().get(0);
        SimulatedMember alive = scenario.followers().get(1);
        scenario.nodes.crash(dead, false);
        scenario.advance(5);

        CompletableFuture<JoinOutcome> removal = scenario.requestChange(leader, Admin.Kind.REMOVE, alive, 10);
        scenario.within(3, removal::isDone);

        MembershipAssertions.assertRejected(Reason.CONFLICT, "bring members back first", removal::join);
        assertThat(members(leader)).isEqualTo(3);
    }

    @Test
    void forceOverridesTheCheckForALiveMajority() {
        SimulatedMember alive = scenario.followers().get(1);
        scenario.nodes.crash(scenario.followers().get(0), false);
        scenario.advance(5);

        new ReplicaFacade(leader.core)
                .changeMembership(
                        Admin.Kind.REMOVE,
                        alive.name,
                        "",
                        true,
                        new CompletableFuture<>(),
                        leader.now() + 10_000_000_000L);

        scenario.within(1, () -> members(leader) == 2);
    }

    @Test
    void removedMemberReportsItsRemovalInMetricsAndTimeouts() {
        SimulatedMember removed = scenario.followers().get(0);
        var unused = scenario.awaitChange(scenario.leader(), Admin.Kind.REMOVE, removed, 10);
        scenario.advance(2);

        var published = new PublishedStatus(new CoreStatusSource(removed.core));

        assertThat(published.status().figures()).containsEntry(NodeFigure.REMOVED.key(), 1.0);
        assertThat(published.describeNode()).endsWith("removed from its cluster: try another node");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removalCancelsPendingJoin(boolean dropFirstResponse) {
        SimulatedMember via = scenario.followers().get(0);
        SimulatedMember newcomer = scenario.nodes.join(new Begin.AwaitJoin());
        AtomicBoolean dropsResponse = new AtomicBoolean(dropFirstResponse);
        // The new node identifies itself and receives nothing else, so it remains a lagging learner.
        scenario.network = (to, message) -> to == newcomer
                ? message instanceof PeerMessage.Hello
                : !(message instanceof PeerMessage.AdminResponse && dropsResponse.getAndSet(false));
        CompletableFuture<JoinOutcome> join = scenario.requestChange(via, Admin.Kind.JOIN, newcomer, 30);
        scenario.within(5, () -> members(leader) == 4);

        var removal = scenario.awaitChange(leader, Admin.Kind.REMOVE, newcomer, 10);
        scenario.advance(30);

        assertThat(removal).isCompleted();
        assertThat(dropsResponse).isFalse();
        assertThat(members(leader)).isEqualTo(3);
        assertThat(failureOf(join))
                .isInstanceOfSatisfying(
                        MembershipException.class, e -> assertThat(e.reason()).isEqualTo(Reason.CONFLICT))
                .isInstanceOfSatisfying(
                        MembershipException.class,
                        e -> assertThat(e.errorCause().code()).isEqualTo(ErrorCode.JOIN_CANCELLED))
                .hasMessageContaining("its removal was asked for after this join");
    }

    /**
     * The node retries its join every second, as an embedded node does, and would rejoin at once unless it is notified.
     */
    @Test
    void nodeRemovedWhileJoiningStaysOutUntilReadded() {
        SimulatedMember newcomer = scenario.nodes.join(new Begin.Join(leader.address));
        scenario.network = (to, message) ->
                to != newcomer || message instanceof PeerMessage.Hello || message instanceof PeerMessage.AdminResponse;
        scenario.within(5, () -> members(leader) == 4);

        var unused = scenario.awaitChange(leader, Admin.Kind.REMOVE, newcomer, 10);
        scenario.network = (to, message) -> true;
        scenario.advance(10);
        assertThat(members(leader)).isEqualTo(3);

        var rejoin = scenario.awaitChange(leader, Admin.Kind.JOIN, newcomer, 10);
        assertThat(rejoin).isCompletedWithValue(JoinOutcome.VOTER);
    }

    /** Like the server launcher, the caller joins through a member and has just received CATCHING_UP. */
    @Test
    void removalBetweenJoinRequestsTakesEffect() {
        SimulatedMember newcomer = scenario.nodes.join(new Begin.AwaitJoin());
        scenario.network = (to, message) -> to != newcomer || message instanceof PeerMessage.Hello;
        CompletableFuture<JoinOutcome> join = scenario.requestChange(leader, Admin.Kind.JOIN, newcomer, 2);
        scenario.within(5, join::isDone);
        assertThat(join).isCompletedWithValue(JoinOutcome.CATCHING_UP);

        var unused = scenario.awaitChange(leader, Admin.Kind.REMOVE, newcomer, 10);
        var next = scenario.awaitChange(scenario.followers().get(0), Admin.Kind.JOIN, newcomer, 10);

        assertThat(failureOf(next)).hasMessageContaining("its removal was asked for after");
        assertThat(members(leader)).isEqualTo(3);
    }

    /** Reporting "unknown member, not applied" would be wrong, because the removal cancelled the join. */
    @Test
    void removalThatOnlyCancelsJoinSucceeds() {
        SimulatedMember newcomer = scenario.nodes.join(new Begin.AwaitJoin());
        scenario.network = (to, message) -> to != newcomer;
        CompletableFuture<JoinOutcome> join = scenario.requestChange(leader, Admin.Kind.JOIN, newcomer, 10);
        scenario.step();

        CompletableFuture<JoinOutcome> removal = scenario.requestChange(leader, Admin.Kind.REMOVE, newcomer, 10);
        scenario.within(1, () -> removal.isDone() && join.isDone());

        assertThat(join).isCompletedExceptionally();
        assertThat(removal).isCompleted();
    }

    /** Its session ended with its membership, so its commands will never be applied and callers may retry elsewhere. */
    @Test
    void inFlightCallsOfRemovedMemberFailFast() {
        SimulatedMember removed = scenario.followers().get(0);
        scenario.awaitResult(scenario.send(removed, 10, 5));
        scenario.network = (to, message) -> !(message instanceof PeerMessage.Forward);
        CompletableFuture<Result> send = scenario.send(removed, 10, 60);
        scenario.advance(1);
        var unused = scenario.awaitChange(leader, Admin.Kind.REMOVE, removed, 10);
        scenario.within(3, send::isDone);

        assertThat(failureOf(send))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("was removed from its cluster");
    }

    /** If every retry were forwarded, two removed members would send each other hundreds of requests per second. */
    @Test
    void retriedRequestIsForwardedOnce() {
        AtomicInteger forwarded = new AtomicInteger();
        scenario.network = (to, message) -> {
            boolean lost = to == leader && message instanceof Admin;
            forwarded.addAndGet(lost ? 1 : 0);
            return !lost;
        };
        scenario.nodes.join(new Begin.Join(scenario.followers().get(0).address));
        scenario.advance(9);

        assertThat(forwarded).satisfies(n -> assertThat(n.get()).isBetween(10, 20)); // twice per second
    }

    enum AfterRemoval {
        THE_LEADER_DIED,
        IT_WAS_STARTED_AGAIN,
        A_NODE_LEADS_THAT_IT_DOES_NOT_KNOW
    }

    /** The removed member may be the only address that the new node knows. */
    @ParameterizedTest
    @EnumSource
    void nodeJoinsThroughRemovedMember(AfterRemoval afterRemoval) {
        NodeScenario five = new NodeScenario(5);
        SimulatedMember removed = five.followers().get(0);
        var unused = five.awaitChange(five.leader(), Admin.Kind.REMOVE, removed, 10);
        five.advance(1);
        switch (afterRemoval) {
            case THE_LEADER_DIED -> five.nodes.crash(five.leader(), false);
            case IT_WAS_STARTED_AGAIN -> five.nodes.restart(removed);
            case A_NODE_LEADS_THAT_IT_DOES_NOT_KNOW -> {
                SimulatedMember known = five.leader();
                SimulatedMember unknown = five.nodes.join(new Begin.Join(known.address));
                five.within(10, () -> isVoter(five, unknown));
                known.core.membership.reachability().transferLeadership(unknown.incarnation()::equals, known.now());
                five.within(5, () -> five.leaderOrNull() == unknown);
                five.nodes.crash(known, false);
            }
        }

        assertJoinsThrough(five, removed);
    }

    @Test
    void nodeJoinsThroughMemberUnawareOfItsRemoval() {
        SimulatedMember offline = scenario.followers().get(0);
        scenario.nodes.crash(offline, false);
        var unused = scenario.awaitChange(scenario.leader(), Admin.Kind.REMOVE, offline, 10);
        scenario.advance(5);
        scenario.nodes.start(offline);

        assertJoinsThrough(scenario, offline);
    }

    /** The entry that added the member has been compacted, so only its snapshot shows that it was a member. */
    @Test
    void removedMemberStaysOutAfterRestartFromSnapshot() {
        SimulatedMember removed = scenario.followers().get(0);
        scenario.sendInTurn(scenario.leader(), 60, 2_000, 10);
        scenario.apply(scenario.leader(), new Command.Purge(NodeScenario.QUEUE), 10);
        removed.core.snapshots.take();
        scenario.within(30, () -> removed.core.log.firstIndex() > 1);
        scenario.advance(5);
        var unused = scenario.awaitChange(scenario.leader(), Admin.Kind.REMOVE, removed, 10);
        scenario.advance(1);
        removed.begin = new Begin.Join(scenario.leader().address);
        scenario.nodes.restart(removed);
        scenario.advance(10);

        assertThat(members(scenario.leader())).isEqualTo(2);
    }

    /** After a restart, the leader takes the removal for pending until it commits an entry. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restartedLeaderForgetsRemovedMemberThatNeedsASnapshot(boolean transferBegins) {
        SimulatedMember removed = scenario.followers().get(0);
        SimulatedMember other = scenario.followers().get(1);
        scenario.nodes.crash(removed, false);
        scenario.sendInTurn(leader, 60, 2_000, 10);
        scenario.apply(leader, new Command.Purge(NodeScenario.QUEUE), 10);
        scenario.compact(leader, 30);
        scenario.compact(other, 30);
        assertThat(scenario.awaitChange(leader, Admin.Kind.REMOVE, removed, 10)).isCompleted();
        scenario.killAll();
        scenario.nodes.members.forEach(SimulatedMember::start);
        if (transferBegins) {
            scenario.network = (to, message) ->
                    to == removed ? !(message instanceof PeerMessage.SnapshotChunk) : !isAppend(message);
            scenario.within(30, () -> leader.core.transfers.sending() + other.core.transfers.sending() > 0);
        }

        // As on a slow link or a full disk, the transfer would not end.
        scenario.network = (to, message) -> !(message instanceof PeerMessage.SnapshotChunk);
        scenario.awaitLeader();
        scenario.advance(5);

        assertThat(scenario.leader().core.transfers.sending()).isZero();
        assertThat(removed.core.membership.joinProblem()).asString().contains("was removed");
        scenario.network = (to, message) -> {
            assertThat(to == removed
                            && message instanceof PeerMessage.Consensus c
                            && c.envelope().message() instanceof Heartbeat)
                    .isFalse();
            return true;
        };
        scenario.advance(2);
    }

    private static void assertJoinsThrough(NodeScenario scenario, SimulatedMember via) {
        SimulatedMember newcomer = scenario.nodes.join(new Begin.Join(via.address));
        scenario.within(10, () -> isVoter(scenario, newcomer));
    }

    private static boolean isVoter(NodeScenario scenario, SimulatedMember m) {
        SimulatedMember leader = scenario.leaderOrNull();
        return leader != null && leader.core.consensus.configuration().isVoter(m.incarnation());
    }

    private static int members(SimulatedMember leader) {
        return leader.core.consensus.configuration().members().size();
    }

    @Test
    void deadLearnerDoesNotBlockNextPromotion() {
        SimulatedMember doomed = scenario.nodes.join(new Begin.AwaitJoin());
        // The learner catches up before its addition commits, and dies before it can be promoted.
        scenario.network = (to, message) -> to == leader || to == doomed || !isAppend(message);
        scenario.requestChange(leader, Admin.Kind.JOIN, doomed, 30);
        scenario.within(
                1,
                () -> leader.core.consensus.followers(leader.now()).stream()
                        .anyMatch(f -> !f.member().voter() && f.match() > 0));
        scenario.nodes.crash(doomed, false);
        scenario.step(120);
        scenario.network = (to, message) -> true;
        scenario.within(1, () -> leader.core.consensus.configurationCommitted());
        assertThat(leader.leads()).isTrue();

        var next = scenario.requestChange(leader, Admin.Kind.JOIN, scenario.nodes.join(new Begin.AwaitJoin()), 30);
        scenario.within(10, next::isDone);

        assertThat(next).isCompletedWithValue(JoinOutcome.VOTER);
    }

    /** One learner's promotion finds the disk full, which ends the leadership while the other is next in line. */
    @Test
    void learnerThatDoesNotApplyIsNotPromotedByReelectedLeader() {
        SimulatedMember ready = scenario.nodes.join(new Begin.AwaitJoin());
        SimulatedMember stuck = scenario.nodes.join(new Begin.AwaitJoin());
        var notApplying = new HashSet<>(List.of(ready.name, stuck.name));
        scenario.nodes.rewriteMessages(e -> e.message() instanceof MemberReport r && notApplying.contains(e.senderId())
                ? new MemberReport(r.formatLevel(), 0, r.heapBytes(), r.diskSpace())
                : e.message());
        scenario.requestChange(leader, Admin.Kind.JOIN, ready, 30);
        scenario.within(1, () -> members(leader) == 4);
        scenario.requestChange(leader, Admin.Kind.JOIN, stuck, 30);
        scenario.advance(3);
        notApplying.remove(ready.name);
        ready.core.membership.send(leader.incarnation(), reportOf(ready));
        scenario.step(2); // the report arrives, and ends a round that was too slow
        leader.core.consensus.propose(new byte[1_000_000], scenario.nodes.now); // needs a new segment
        leader.disk.fillAllBut(0);
        scenario.within(1, () -> !leader.leads());
        leader.disk.deleteForeignFiles();
        scenario.within(10, () -> isVoter(scenario, ready));
        scenario.advance(3);

        stuck.sendsReports = false; // its next report is due within a second
        scenario.elect(leader);
        scenario.step(50);
        stuck.sendsReports = true;
        scenario.advance(5);

        assertThat(isVoter(scenario, stuck)).isFalse();
    }

    private static MemberReport reportOf(SimulatedMember m) {
        return new MemberReport(m.formatLevel, m.core.appliedIndex(), m.core.heapBytes(), m.core.diskSpace());
    }

    private static boolean isAppend(PeerMessage message) {
        return message instanceof PeerMessage.Consensus c && c.envelope().message() instanceof AppendRequest;
    }

    /** Otherwise it would carry them out when it is elected again, long after their callers have given up. */
    @Test
    void formerLeaderDropsItsPendingChanges() {
        SimulatedMember next = scenario.followers().get(0);
        scenario.advance(2);
        var join = next.requestChange(Admin.Kind.JOIN, "absent", "nowhere:3001", 10_000_000_000L);
        scenario.within(1, leader.core.membership::isChanging);

        scenario.elect(next);
        scenario.within(10, join::isDone);

        assertThat(leader.core.membership.isChanging()).isFalse();
    }
}
