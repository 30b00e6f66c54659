package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No change of the voters may depend on one that stores nothing, or that has failed unnoticed. */
@Tag("deterministic")
class StalledVoterScenariosTest {
    /** Too large for the space that a full disk keeps in reserve. */
    private static final int LARGE = 100_000;

    private NodeScenario scenario;
    private SimulatedMember leader;
    private SimulatedMember first;
    private SimulatedMember second;
    private long sends;

    private void assignRoles(NodeScenario started) {
        scenario = started;
        leader = scenario.leader();
        List<SimulatedMember> voters = scenario.followers().stream()
                .filter(m -> leader.core.consensus.configuration().isVoter(m.incarnation()))
                .toList();
        first = voters.get(0);
        second = voters.get(1);
    }

    /** The numbers are negative, because a {@link Fleet} uses the others. */
    private CompletableFuture<Result> send(int bytes) {
        return scenario.submit(scenario.leader(), new Command.Send(NodeScenario.QUEUE, numbered(bytes, - ++sends)), 10);
    }

    /** From now on, the follower answers heartbeats, but stores nothing. */
    private void fill(SimulatedMember follower) {
        follower.disk.capacity(0);
        scenario.awaitResult(send(LARGE));
        scenario.within(1, follower.core.consensus::isDiskFull);
    }

    private void assertSendsWork() {
        scenario.awaitLeader();
        CompletableFuture<Result> send = send(8);
        scenario.within(3, send::isDone);
        assertThat(send.join()).isInstanceOf(Result.Sent.class);
    }

    @AfterEach
    void noMemberHasStopped() {
        assertThat(scenario.nodes.violations).isEmpty();
    }

    @Nested
    class WithAStandby {
        private Fleet fleet;
        private SimulatedMember standby;

        private void start(boolean withList) {
            fleet = Fleet.withStandbys(withList, 1);
            standby = fleet.node(3);
            assignRoles(fleet.scenario);
        }

        private void pause(SimulatedMember member, int seconds) {
            member.paused = true;
            fleet.advance(seconds);
            member.paused = false;
        }

        private void awaitVoters(int seconds, SimulatedMember... expected) {
            List<String> names =
                    List.of(expected).stream().map(m -> m.name).sorted().toList();
            fleet.within(
                    seconds, () -> fleet.voters().stream().sorted().toList().equals(names));
        }

        private void hangLeadersDisk() {
            leader.setFsyncLatency(TimeUnit.MINUTES.toNanos(10));
        }

        @ParameterizedTest
        @ValueSource(ints = {0, 2, 8})
        void aHealthyVoterKeepsItsVoteThroughAPauseBesideAFullOne(int fullForSeconds) {
            start(false);
            fill(first);
            fleet.advance(fullForSeconds);

            pause(second, 5);

            awaitVoters(10, leader, second, standby);
            assertSendsWork();
        }

        @Test
        void aFullListedVoterIsReplacedAfterAMinute() {
            start(true);
            fill(first);

            fleet.advance(58);
            assertThat(fleet.voters()).contains(first.name);

            awaitVoters(4, leader, second, standby);
            assertThat(fleet.changes(leader))
                    .contains(first.name + " was demoted, because it has stored nothing for a minute");
        }

        @Test
        void aLeaderThatStoresNothingGivesUpItsVote() {
            start(false);

            hangLeadersDisk();

            awaitVoters(10, first, second, standby);
            assertSendsWork();
        }

        @Test
        void aHealthyVoterKeepsItsVoteThroughAPauseBesideALeaderThatStoresNothing() {
            start(false);
            hangLeadersDisk();

            pause(second, 5);

            awaitVoters(15, first, second, standby);
            assertSendsWork();
        }

        /** The leader has heard from the second voter so recently that it still has its quorum. */
        @Test
        void aPausedVoterKeepsItsVoteIfAnotherDiesJustBeforeItCountsAsLost() {
            start(false);
            first.paused = true;
            fleet.advance(2);
            scenario.step(50);

            scenario.nodes.crash(second, true);
            pause(first, 3);

            awaitVoters(15, leader, first, standby);
            assertSendsWork();
        }

        @ParameterizedTest
        @ValueSource(ints = {0, 50, 150, 290})
        void aResetConnectionBesideASilentlyDeadVoterCostsNoVote(int stepsUntilReset) {
            start(false);
            scenario.nodes.crash(second, true);
            scenario.step(stepsUntilReset);

            scenario.nodes.isolate(first);
            scenario.nodes.breakConnections(first);
            fleet.advance(1);
            scenario.nodes.network.heal();

            awaitVoters(15, leader, first, standby);
            assertSendsWork();
        }

        /** The listed majority makes the leader demote the closing voter first, which only the full one could commit. */
        @Test
        void aNewLeaderDoesNotRelyOnAVoterThatWasFullBeforeItsElection() {
            start(true);
            scenario.nodes.kill(second);
            awaitVoters(65, leader, first, standby);
            fleet.awaitReady(fleet.add(1));
            scenario.elect(standby);
            fill(first);
            fleet.advance(4);
            fleet.signal(standby);
            fleet.advance(1);

            scenario.elect(leader);
            fleet.advance(5);

            assertThat(fleet.voters()).contains(standby.name);
            assertSendsWork();
        }

        @Test
        void aNewLeaderReplacesAVoterThatWasFullBeforeItsElection() {
            start(false);
            fill(first);

            scenario.elect(second);

            awaitVoters(5, leader, second, standby);
            assertSendsWork();
        }

        @Test
        void idleVotersAreLiveSoADeadOneIsReplacedAfterThreeSeconds() {
            start(false);
            long configuration = leader.core.consensus.configurationIndex();
            scenario.advance(70);
            assertThat(leader.core.consensus.configurationIndex()).isEqualTo(configuration);

            scenario.nodes.crash(first, true);
            scenario.step(350);

            assertThat(fleet.voters()).containsExactlyInAnyOrder(leader.name, second.name, standby.name);
        }

        @Test
        void aVoterThatNeverHasTheWholeLogKeepsItsVoteAlsoUnderANewLeader() {
            start(false);
            long configuration = leader.core.consensus.configurationIndex();
            scenario.nodes.network.inboundBytesPerSecond[second.slot] = 2_000;

            for (SimulatedMember sender : List.of(leader, first)) {
                scenario.elect(sender);
                for (int i = 0; i < 40; i++) {
                    scenario.awaitResult(send(500));
                    scenario.step(20);
                    assertThat(second.core.log.lastIndex()).isLessThan(sender.core.log.lastIndex());
                }
            }

            assertThat(first.core.consensus.configurationIndex()).isEqualTo(configuration);
        }
    }

    @Nested
    class Removal {
        Removal() {
            assignRoles(new NodeScenario(3, 1 << 20));
        }

        private CompletableFuture<JoinOutcome> remove(SimulatedMember via, SimulatedMember target, boolean force) {
            var outcome = new CompletableFuture<JoinOutcome>();
            long now = via.now();
            via.core
                    .membership
                    .requests()
                    .add(Admin.Kind.REMOVE, target.name, "", force, outcome, now + TimeUnit.SECONDS.toNanos(10), now);
            return outcome;
        }

        private boolean isMember(SimulatedMember member) {
            return scenario.leader().core.consensus.configuration().member(member.incarnation()) != null;
        }

        private void assertRefused(CompletableFuture<JoinOutcome> removal, SimulatedMember target) {
            scenario.within(11, removal::isDone);
            assertThat(failureOf(removal))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContainingAll(
                            "without " + target.name,
                            "would need " + first.name + ",",
                            "no entries are being stored",
                            "free disk space");
            assertThat(isMember(target)).isTrue();
            assertSendsWork();
        }

        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void waitsAndIsRefusedAtItsDeadline(boolean ofTheLeader) {
            SimulatedMember target = ofTheLeader ? leader : second;
            fill(first);
            scenario.advance(4);

            CompletableFuture<JoinOutcome> removal = remove(second, target, false);

            scenario.advance(9);
            assertThat(removal).isNotDone();
            assertRefused(removal, target);
            assertThat(scenario.leader()).isSameAs(leader);
        }

        /** The consensus module counts a voter as live for a moment after its connection has broken. */
        @Test
        void doesNotBeginWhenTheConnectionOfThatVoterBreaks() {
            fill(first);
            scenario.advance(4);
            CompletableFuture<JoinOutcome> removal = remove(leader, second, false);
            scenario.advance(2);

            scenario.nodes.kill(first);

            scenario.within(9, removal::isDone);
            assertThat(failureOf(removal)).isInstanceOf(MembershipException.class);
            assertThat(isMember(second)).isTrue();
            assertSendsWork();
        }

        /** The election timeout is an option, and can be longer than the caller's. */
        @Test
        void blamesNoDiskForAVoterThatHasDiedWithinTheElectionTimeout() {
            scenario.advance(4);
            scenario.nodes.kill(first);

            CompletableFuture<JoinOutcome> removal = leader.requestChange(
                    Admin.Kind.REMOVE, second.name, second.address, TimeUnit.MILLISECONDS.toNanos(700));

            scenario.within(3, removal::isDone);
            assertThat(failureOf(removal))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("bring members back");
            assertThat(isMember(second)).isTrue();
        }

        @Test
        void isRefusedByANewLeaderToo() {
            fill(first);
            scenario.advance(4);

            scenario.elect(second);

            assertRefused(remove(second, leader, false), leader);
        }

        @Test
        void blamesNoDiskForAVoterThatHasNotRespondedToANewLeader() {
            first.paused = true;
            scenario.elect(second);

            CompletableFuture<JoinOutcome> removal = scenario.requestChange(second, Admin.Kind.REMOVE, leader, 2);

            scenario.within(3, removal::isDone);
            assertThat(failureOf(removal))
                    .isInstanceOf(MembershipException.class)
                    .hasMessageContaining("bring members back");
        }

        @Test
        void isRefusedInTimeIfTheLeaderChangesWhileItWaits() {
            fill(first);
            scenario.advance(4);
            CompletableFuture<JoinOutcome> removal = remove(second, leader, false);
            scenario.advance(3);

            scenario.elect(second);

            assertRefused(removal, leader);
        }

        /** A follower repeats its request until the response arrives, so a repetition can cross the refusal. */
        @Test
        void isNotCarriedOutAfterItsRefusal() {
            fill(first);
            scenario.advance(4);
            List<Admin> repetitions = new ArrayList<>();
            scenario.network = (to, message) -> !(message instanceof Admin request) || repetitions.add(request);
            assertRefused(remove(second, second, false), second);
            first.disk.capacity(1L << 40);

            assertLateRepetitionRemovesNobody(repetitions);
        }

        @Test
        void isNotCarriedOutAfterItsRefusalForLackOfAMajority() {
            first.paused = true;
            scenario.advance(4);
            List<Admin> repetitions = new ArrayList<>();
            scenario.network = (to, message) -> !(message instanceof Admin request) || repetitions.add(request);
            CompletableFuture<JoinOutcome> removal = remove(second, second, false);
            scenario.within(3, removal::isDone);
            assertThat(failureOf(removal)).hasMessageContaining("bring members back");
            first.paused = false;
            scenario.step(20);

            assertLateRepetitionRemovesNobody(repetitions);
        }

        private void assertLateRepetitionRemovesNobody(List<Admin> repetitions) {
            scenario.within(3, () -> first.core.consensus.commitIndex() == leader.core.consensus.commitIndex());
            var late = new Envelope(
                    leader.core.consensus.configuration().clusterId(),
                    second.incarnation(),
                    second.name,
                    second.address,
                    leader.incarnation(),
                    repetitions.get(repetitions.size() - 1));
            scenario.nodes.run(leader, () -> leader.receive(late));
            scenario.advance(5);

            assertThat(isMember(second)).isTrue();
        }

        @Test
        void succeedsOnceTheVoterStoresAgain() {
            fill(first);
            scenario.advance(4);
            CompletableFuture<JoinOutcome> removal = remove(leader, second, false);
            scenario.advance(3);
            assertThat(isMember(second)).isTrue();

            first.disk.capacity(1L << 40);

            scenario.within(3, removal::isDone);
            assertThat(removal).isCompleted();
            assertThat(isMember(second)).isFalse();
            assertSendsWork();
        }

        @Test
        void withForceBeginsAtOnce() {
            fill(first);
            scenario.advance(4);

            CompletableFuture<JoinOutcome> removal = remove(leader, second, true);

            scenario.within(1, () -> !isMember(second));
            first.disk.capacity(1L << 40);
            scenario.within(3, removal::isDone);
            assertThat(removal).isCompleted();
        }

        @Test
        void ofTheFullVoterItselfNeedsNoForce() {
            fill(first);
            scenario.advance(4);

            CompletableFuture<JoinOutcome> removal = remove(leader, first, false);

            scenario.within(1, removal::isDone);
            assertThat(removal).isCompleted();
            assertSendsWork();
        }
    }
}
