package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Fleet.withStandbys;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCode;
import io.raftqueue.MembershipException;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.LeaderReport;
import io.raftqueue.internal.engine.net.PeerMessage.VoterReport;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A platform acts on two signals of an instance with the {@code voters} option: that it is ready, and that it has exited. */
@Tag("deterministic")
class RolloutScenariosTest {
    private static void pause(Fleet fleet, SimulatedMember member, int seconds) {
        member.paused = true;
        fleet.advance(seconds);
        member.paused = false;
        fleet.advance(2);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0, false", "1, true", "1, false"})
    void aNewInstanceIsReadyOnlyOnceADeadLeaderOrFollowerIsReplaced(int slot, boolean connectionsBreak) {
        Fleet fleet = withStandbys(false, 1);
        SimulatedMember dead = fleet.node(slot);
        if (connectionsBreak) {
            fleet.nodes.kill(dead);
        } else {
            fleet.nodes.crash(dead, true);
        }

        fleet.awaitReady(fleet.add(1));

        assertThat(fleet.voters()).hasSize(3).doesNotContain(dead.name);
        assertThat(fleet.changes(fleet.node(3)))
                .contains(dead.name + " was demoted, because it has not responded for 3 s");
    }

    /** The voter still counts as reachable when the standby catches up. */
    @Test
    void aVoterThatDiesWhileTheNewInstanceCatchesUpIsReplacedFirst() {
        var fleet = new Fleet(1, 3, false);
        List<SimulatedMember> added = fleet.add(1);
        fleet.within(10, () -> fleet.node(3).core.consensus.member(fleet.node(3).incarnation()) != null);
        fleet.scenario.network =
                (to, message) -> to != fleet.node(3) || !(message.isBulk() || message instanceof LeaderReport);
        fleet.advance(3);
        fleet.nodes.crash(fleet.node(1), true);
        fleet.scenario.network = (to, message) -> true;

        fleet.awaitReady(added);

        assertThat(fleet.voters()).containsExactlyInAnyOrder("node0", "node2", "node3");
    }

    @Test
    void aLeaderOfRelease070CannotMakeAStandbyReadyBesideADeadVoter() {
        var fleet = new Fleet(1, 3, false);
        fleet.nodes.rewriteMessages(envelope -> envelope.message() instanceof LeaderReport r
                ? new LeaderReport(r.term(), r.index(), r.standbys(), true, r.released(), r.changeMillis(), r.change())
                : envelope.message());
        fleet.nodes.kill(fleet.node(1));

        fleet.awaitReady(fleet.add(1));

        assertThat(fleet.voters()).containsExactlyInAnyOrder("node0", "node2", "node3");
    }

    @Test
    @Tag("slow")
    void aStandbyThatCannotHearOneFollowerBecomesReadyInTheEnd() {
        var fleet = new Fleet(1, 3, false);
        SimulatedMember standby = fleet.add(1).get(0);
        fleet.nodes.network.cut(1, standby.slot);

        fleet.within(100, () -> fleet.status(standby).ready());

        assertThat(fleet.voterStatus(standby).member("node1").live()).isFalse();
    }

    @Test
    void aReadyStandbyStaysReadyDuringASwap() {
        Fleet fleet = withStandbys(false, 2);
        fleet.nodes.kill(fleet.node(1));

        fleet.within(4, () -> {
            assertThat(fleet.running()).allMatch(member -> fleet.status(member).ready());
            return fleet.voters().size() == 3 && !fleet.voters().contains("node1");
        });
    }

    @Test
    @Tag("gate")
    void aNewStandbyWaitsForTheFirstLostListedVoterButNotForTheSecondWhichKeepsItsVote() {
        var fleet = new Fleet(1, 3, true);
        List<SimulatedMember> lost = fleet.scenario.followers();
        fleet.nodes.kill(lost.get(0));
        SimulatedMember first = fleet.add(1).get(0);
        fleet.within(65, () -> fleet.status(first).ready());
        assertThat(fleet.voters()).contains(first.name);

        fleet.nodes.kill(lost.get(1));
        fleet.awaitReady(fleet.add(1));

        assertThat(fleet.voters()).contains(lost.get(1).name);
    }

    /** No member remembers whether the missing voter has the option, so it keeps its vote for a minute. */
    @Test
    @Tag("slow")
    void aVoterThatDoesNotReturnFromZeroIsReplacedBeforeANewInstanceIsReady() {
        Fleet fleet = withStandbys(false, 1);
        assertThat(fleet.closeWithinGracePeriod(fleet.running())).isLessThan(Duration.ofSeconds(2));
        List.of(0, 1, 3).forEach(slot -> fleet.start(fleet.node(slot)));
        SimulatedMember added = fleet.add(1).get(0);

        fleet.within(70, () -> fleet.status(added).ready());

        assertThat(fleet.voters()).hasSize(3).doesNotContain("node2");
        fleet.checkMessages();
    }

    /** A server exits after any other rejection. */
    @Test
    @Tag("slow")
    void aNewInstanceIsToldToRetryWhileKilledOnesFillTheCluster() {
        Fleet fleet = withStandbys(false, 13);
        SimulatedMember added = fleet.add(1).get(0);
        assertThat(rejectionOfJoin(fleet, added)).isEqualTo(ErrorCode.CONFLICT);

        fleet.nodes.kill(fleet.node(2));
        assertThat(rejectionOfJoin(fleet, added)).isEqualTo(ErrorCode.CHANGE_IN_PROGRESS);
        fleet.within(10, () -> fleet.voters().size() == 3 && !fleet.voters().contains("node2"));

        fleet.running().stream().filter(m -> m.slot >= 3 && m != added).forEach(fleet.nodes::kill);
        fleet.advance(4);

        assertThat(rejectionOfJoin(fleet, added)).isEqualTo(ErrorCode.CHANGE_IN_PROGRESS);
        fleet.within(70, () -> fleet.status(added).ready());
    }

    private static ErrorCode rejectionOfJoin(Fleet fleet, SimulatedMember member) {
        var join = fleet.scenario.requestChange(fleet.node(1), Admin.Kind.JOIN, member, 10);
        fleet.within(10, join::isCompletedExceptionally);
        return join.handle((outcome, failure) ->
                        ((MembershipException) failure).errorCause().code())
                .join();
    }

    @Test
    void aShortPauseOrAQuickRestartMovesNoVote() {
        Fleet fleet = withStandbys(false, 1);
        pause(fleet, fleet.node(1), 2);
        fleet.nodes.kill(fleet.node(2));
        fleet.advance(1);
        fleet.start(fleet.node(2));
        fleet.advance(3);

        assertThat(fleet.changes(fleet.node(3))).isEmpty();
    }

    @Test
    @Tag("gate")
    void twoInstancesThatPauseInTurnDoNotPassAVoteBackAndForth() {
        Fleet fleet = withStandbys(false, 1);
        fleet.awaitReady(fleet.add(1));
        for (int round = 0; round < 3; round++) {
            pause(fleet, fleet.node(1), 4);
            pause(fleet, fleet.node(3), 4);
        }

        assertThat(fleet.voters()).containsExactlyInAnyOrder("node0", "node2", "node4");
        assertThat(fleet.changes(fleet.node(4))).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("heavy")
    void blueWaitsForGreenToCatchUp(boolean stalled) {
        Fleet fleet = withStandbys(false, 3);
        fleet.lag(fleet.running().subList(3, 6), 14, stalled);
        fleet.advance(2);

        fleet.closeWithinGracePeriod(fleet.running().subList(0, 3));

        assertThat(fleet.voters()).containsExactlyInAnyOrder("node3", "node4", "node5");
        fleet.checkMessages();
    }

    /** Green still counts as caught up, so it is promoted until blue alone is no majority. */
    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    @Tag("heavy")
    void blueWaitsForGreenThatPausesDuringTheHandover(int steps) {
        Fleet fleet = withStandbys(false, 3);
        List<SimulatedMember> blue = fleet.running().subList(0, 3);
        List<SimulatedMember> green = fleet.running().subList(3, 6);
        blue.forEach(fleet::signal);
        for (int i = 0; i < steps; i++) {
            fleet.step();
        }

        green.forEach(member -> member.paused = true);
        fleet.advance(6);
        green.forEach(member -> member.paused = false);
        fleet.within(15, () -> blue.stream().noneMatch(member -> member.up));

        assertThat(fleet.voters()).containsExactlyInAnyOrder("node3", "node4", "node5");
        fleet.checkMessages();
    }

    /** Reports are repeated only once a second, and a promotion does not wait for one. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("heavy")
    void blueWaitsForGreenThatPausesBeforeItsFirstReportArrives(int target) {
        var fleet = new Fleet(1, target, false);
        List<SimulatedMember> blue = fleet.running();
        List<SimulatedMember> green = fleet.add(target);
        fleet.scenario.network = (to, message) -> !(message instanceof VoterReport report) || report.closing();
        fleet.within(30, () -> fleet.members().size() == 2 * target);
        blue.forEach(fleet::signal);
        fleet.within(30, () -> fleet.voters().size() > target);

        green.forEach(member -> member.paused = true);
        fleet.advance(6);
        fleet.scenario.network = (to, message) -> true;
        green.forEach(member -> member.paused = false);
        fleet.within(15, () -> blue.stream().noneMatch(member -> member.up));

        assertThat(fleet.voters())
                .hasSameElementsAs(green.stream().map(member -> member.name).toList());
        fleet.checkMessages();
    }

    @Test
    @Tag("heavy")
    void aVoterWaitsTwentySecondsFromTheStartOfItsShutdown() {
        Fleet fleet = withStandbys(false, 1);
        fleet.lag(List.of(fleet.node(3)), 60, false);
        fleet.advance(3);
        fleet.signal(fleet.node(1));
        fleet.advance(8); // the drain

        assertThat(fleet.closeWithinGracePeriod(List.of(fleet.node(1))))
                .isBetween(Duration.ofSeconds(11), Duration.ofSeconds(13));
    }

    /** The standby is still a member, because the majority left with it. */
    @Test
    void aVoterDoesNotWaitForAMajorityThatHasClosed() {
        var fleet = new Fleet(1, 5, false);
        fleet.awaitReady(fleet.add(1));
        List<SimulatedMember> majority = List.of(fleet.node(0), fleet.node(3), fleet.node(4), fleet.node(5));
        majority.forEach(fleet::signal);
        fleet.step(); // they announce it, and are gone before the leader has changed anything
        majority.forEach(fleet.nodes::kill);
        fleet.advance(4);
        assertThat(fleet.voterStatus(fleet.node(1)).members()).hasSize(6);

        assertThat(fleet.closeWithinGracePeriod(List.of(fleet.node(1)))).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void aVoterThatReturnedFromZeroAloneClosesAtOnce() {
        Fleet fleet = withStandbys(false, 1);
        fleet.close(fleet.running());
        fleet.advance(1);
        fleet.start(fleet.node(1));
        fleet.advance(1);

        assertThat(fleet.closeWithinGracePeriod(fleet.running())).isLessThan(Duration.ofSeconds(1));
    }

    /** The last member is a standby, or a voter without one. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void withoutAVoteToHandOverAMemberWaitsFiveSecondsForTheLeader(int standbys) {
        Fleet fleet = withStandbys(false, standbys);
        fleet.scenario.network = (to, message) -> !(message instanceof LeaderReport);

        assertThat(fleet.closeWithinGracePeriod(List.of(fleet.node(2 + standbys))))
                .isBetween(Duration.ofSeconds(4), Duration.ofSeconds(6));
    }
}
