package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.NodeScenario.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import io.raftqueue.internal.engine.log.CorruptLogException;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.BodyRequest;
import io.raftqueue.internal.engine.net.PeerMessage.BodyResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Consensus;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.spi.RepairFigures;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole members find damage, and repair it from each other. */
@Tag("deterministic")
class RepairScenariosTest {
    private static final int MESSAGES = 30;

    private NodeScenario scenario;
    private SimulatedMember leader;
    private SimulatedMember follower;

    private void start(int voters) {
        scenario = new NodeScenario(voters, 1 << 20);
        leader = scenario.leader();
        follower = voters == 1 ? leader : scenario.followers().get(0);
    }

    private void fill() {
        send(1, MESSAGES);
    }

    private void send(int firstId, int lastId) {
        for (int id = firstId; id <= lastId; id++) {
            byte[] payload = payload(id).getBytes(StandardCharsets.US_ASCII);
            var body = new MessageBody(payload, "text/plain", Map.of(), 0, null);
            scenario.apply(leader, new Command.Send(QUEUE, body), 60);
        }
    }

    private void startFilled(int voters) {
        start(voters);
        fill();
    }

    private static String payload(int id) {
        return "order " + id + ".".repeat(400);
    }

    private static void flip(SimulatedMember member, int id) {
        BacklogCluster.flip(member, payload(id), 1);
    }

    private static boolean isDamaged(SimulatedMember member) {
        return member.core.log.damage().status().exists();
    }

    private void awaitDamage(SimulatedMember member) {
        scenario.within(30, () -> isDamaged(member));
    }

    private void assertHeals(SimulatedMember member) {
        scenario.within(60, () -> !isDamaged(member) && member.core.state.isUpToDate());
        long uid = member.core.state().stats(QUEUE).uid();
        for (int id = 1; id <= MESSAGES; id++) {
            assertThat(MessageCodec.decode(member.core.log.body(uid, id)).payload())
                    .asString(StandardCharsets.US_ASCII)
                    .isEqualTo(payload(id));
        }
    }

    @AfterEach
    void noMemberHasStopped() {
        assertThat(scenario.nodes.violations).isEmpty();
    }

    @Test
    void takesAndLeasesWaitForTheRepairWhileTheMemberStillAcknowledges() {
        startFilled(3);
        scenario.network = (to, message) -> !(message instanceof BodyResponse);
        flip(follower, 1);
        awaitDamage(follower);
        scenario.within(5, () -> leader.core.membership.damage().isVoterDamagedBesides(leader.incarnation()));

        CompletableFuture<Result> impatient = scenario.submit(follower, new Command.Take(QUEUE, 1), 2);
        CompletableFuture<Result> lease =
                scenario.submit(follower, new DeliveryCommand.Lease(QUEUE, 1, 0, 600_000, 7), 100);
        scenario.nodes.crash(scenario.followers().get(1), false);
        scenario.awaitResult(scenario.send(follower, 10, 5));
        scenario.apply(follower, new Command.Take("other", 1), 5);
        scenario.advance(3);
        assertThat(impatient)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(OverloadedException.class)
                .withMessageContaining("not applied: this node is repairing damaged files");
        assertThat(lease).isNotDone();

        scenario.network = (to, message) -> true;
        assertThat(((Result.Leased) scenario.awaitResult(lease)).firstId()).isOne();
        assertHeals(follower);
        scenario.within(10, () -> !leader.core.membership.damage().isVoterDamagedBesides(leader.incarnation()));
    }

    @Test
    void removalFailsATakeThatWaitsForTheRepairAndAReadThatWaitsForTheLeader() {
        startFilled(3);
        scenario.network = (to, message) -> !(message instanceof BodyResponse
                || (message instanceof Consensus c && c.envelope().message() instanceof ReadResponse));
        flip(follower, 1);
        awaitDamage(follower);
        CompletableFuture<Result> take = scenario.submit(follower, new Command.Take(QUEUE, 1), 600);
        CompletableFuture<Void> read = follower.read(Duration.ofMinutes(10).toNanos());

        var unused = scenario.awaitChange(leader, Admin.Kind.REMOVE, follower, 10);
        scenario.advance(3);

        assertThat(List.of(take, read))
                .allSatisfy(call -> assertThat(call)
                        .failsWithin(Duration.ZERO)
                        .withThrowableThat()
                        .withMessageContaining("was removed from its cluster"));
    }

    @Test
    void aLeaderThatFindsDamageInEntriesForAFollowerRepairsItAndSendsASnapshot() {
        start(3);
        scenario.nodes.crash(follower, false);
        fill();
        flip(leader, 2);
        follower.start();

        awaitDamage(leader);
        assertHeals(leader);
        assertHeals(follower);
        assertThat(follower.core.log.snapshotIndex()).isPositive();
        assertThat(scenario.leader()).isSameAs(leader);
    }

    /** The leader's log begins after the follower's, so it cannot confirm the entries that the follower has to apply again. */
    @Test
    void aRestartedFollowerSuppliesBodiesToTheLeaderWhoseSnapshotItNeeds() {
        start(3);
        SimulatedMember third = scenario.followers().get(1);
        send(1, 2);
        scenario.advance(4); // until the follower has recorded the commit
        scenario.nodes.crash(follower, false);
        follower.disk = follower.disk.killed();
        send(3, MESSAGES);
        scenario.network = (to, message) -> !(message instanceof BodyResponse);
        flip(leader, 2);
        awaitDamage(leader);
        scenario.advance(1);
        scenario.nodes.crash(third, false);

        scenario.network = (to, message) -> true;
        follower.start();
        assertHeals(leader);
        assertHeals(follower);
    }

    /** The removal commits only when the follower has the leader's snapshot, whose damaged body no remaining member has. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberWhoseRemovalIsNotCommittedSuppliesBodies(boolean leaderRestarts) {
        SimulatedMember leaving = beginRemovalBesideLaggingFollower(CommandCodec.LEVEL);
        scenario.network = (to, message) -> !(message instanceof BodyRequest) && keepsFollowerBehind(to, message);
        flip(leader, 2);
        awaitDamage(leader);
        scenario.advance(2);
        if (leaderRestarts) {
            scenario.nodes.crash(leader, false);
            leader.start();
        }

        // If the leaving member were elected, it would send its own snapshot.
        scenario.network = (to, message) -> !(to == leaving && message instanceof Consensus);
        assertHeals(leader);
        assertHeals(follower);
        scenario.within(5, leader.core.consensus::configurationCommitted);
    }

    /** A member finds only the bodies of entries that it knows to be committed, and a power cut can make it forget that. */
    @Test
    void aNewLeaderTellsALeavingMemberTheCommitIndex() {
        SimulatedMember leaving = beginRemovalBesideLaggingFollower(CommandCodec.LEVEL);
        scenario.nodes.crash(leaving, false);
        scenario.nodes.restart(leader);
        scenario.within(30, leader::leads);
        scenario.advance(5); // longer than a leader waits for a member whose removal is committed

        leaving.start();
        scenario.advance(1);

        assertThat(leader.core.consensus.configurationCommitted()).isFalse();
        assertThat(leaving.core.consensus.leader()).isEqualTo(leader.incarnation());
    }

    /** The network accepts large frames only from peers, and compares their certificates with their ids. */
    @Test
    void aLeavingMemberIsAPeerUntilItsRemovalIsCommitted() {
        SimulatedMember leaving = beginRemovalBesideLaggingFollower(CommandCodec.LEVEL);
        assertThat(leader.core.isPeer(leaving.incarnation())).isTrue();
        assertThat(leader.core.idOf(leaving.incarnation())).isEqualTo(leaving.name);

        scenario.network = (to, message) -> true;
        scenario.within(30, leader.core.consensus::configurationCommitted);
        assertThat(leader.core.isPeer(leaving.incarnation())).isFalse();
    }

    @Test
    void anOlderMemberWhoseRemovalIsNotCommittedIsNotAsked() {
        SimulatedMember leaving = beginRemovalBesideLaggingFollower(10);
        scenario.network = (to, message) -> {
            assertThat(to == leaving && message instanceof BodyRequest).isFalse();
            return keepsFollowerBehind(to, message);
        };
        flip(leader, 2);
        awaitDamage(leader);
        scenario.advance(10);
        assertThat(leader.core.log.damage().status().bodies()).isOne();
    }

    /** Otherwise the leader would stop at its first read of the damaged entry. */
    @Test
    void damageCountsAsRepairableIfOnlyALeavingMemberCanSupplyBodies() {
        start(3);
        follower.formatLevel = 10;
        follower.sendsReports = false;
        beginRemovalBesideLaggingFollower();
        assertThat(leader.core.log.damage().isRepairable()).isTrue();
    }

    private SimulatedMember beginRemovalBesideLaggingFollower(int levelOfLeaving) {
        start(3);
        SimulatedMember leaving = scenario.followers().get(1);
        leaving.formatLevel = levelOfLeaving;
        leaving.sendsReports = levelOfLeaving == CommandCodec.LEVEL;
        beginRemovalBesideLaggingFollower();
        return leaving;
    }

    private void beginRemovalBesideLaggingFollower() {
        scenario.network = this::keepsFollowerBehind;
        fill();
        var unused = scenario.requestChange(
                leader, Admin.Kind.REMOVE, scenario.followers().get(1), 100);
        scenario.advance(3);
        assertThat(leader.core.consensus.configuration().members()).hasSize(2);
        assertThat(leader.core.consensus.configurationCommitted()).isFalse();
    }

    /** Lets the follower respond to heartbeats, but keeps entries and snapshots from it. */
    private boolean keepsFollowerBehind(SimulatedMember to, PeerMessage message) {
        return to != follower || !message.isBulk();
    }

    /** Such a leader commits nothing until it has sent a snapshot, for which it needs its bodies. */
    @Test
    void aMemberThatHasDiscardedItsBodiesFetchesThemIfItIsElected() {
        start(3);
        SimulatedMember discarding = scenario.followers().get(1);
        fill();
        scenario.advance(4); // until the follower has recorded the commit
        scenario.nodes.crash(follower, false);
        follower.disk = follower.disk.killed();
        for (int i = 0; i < MESSAGES; i++) {
            var body = new MessageBody(new byte[400], "", Map.of(), 0, null);
            scenario.apply(leader, new Command.Send("other", body), 60);
        }
        scenario.apply(leader, new Command.Take("other", MESSAGES), 60);
        scenario.advance(1);
        discarding.core.snapshots.take();
        scenario.nodes.crash(leader, false);
        scenario.advance(3);
        discarding.core.log.discardBodies();

        follower.start();
        assertHeals(discarding);
        assertHeals(follower);
    }

    @Test
    void anIdleMemberReplacesItsDamagedSnapshot() {
        startFilled(3);
        scenario.advance(1);
        follower.core.snapshots.take();
        scenario.advance(1);
        String damaged = "snapshot-%012d.snap".formatted(follower.core.log.lastIndex());
        follower.disk.flip(damaged, 80, 1);
        scenario.within(30, () -> !follower.disk.list().contains(damaged));
        assertThat(follower.status().figures()).containsEntry(RepairFigures.FINDINGS, 1.0);
        scenario.nodes.crash(follower, true);
        follower.start();
        assertHeals(follower);
    }

    /** The leader can commit no later entry for a new snapshot, because that needs the follower. */
    @Test
    void aLeaderReplacesTheDamagedSnapshotThatItsOnlyLiveFollowerNeeds() {
        start(3);
        SimulatedMember third = scenario.followers().get(1);
        scenario.nodes.crash(follower, false);
        fill();
        flip(leader, 2); // the repair lets the leader's log begin after the follower's
        awaitDamage(leader);
        assertHeals(leader);
        leader.core.snapshots.take();
        scenario.advance(1);
        scenario.nodes.crash(third, false);
        leader.disk.flip("snapshot-%012d.snap".formatted(leader.core.log.lastIndex()), 80, 1);

        follower.start();
        assertHeals(follower);
        assertThat(leader.core.log.damage().isSnapshotDamaged()).isFalse();
        scenario.nodes.crash(leader, true);
        leader.start();
        assertHeals(leader);
    }

    @Test
    void discardedBodiesAreFetchedIfNoSnapshotComes() {
        startFilled(3);
        follower.core.snapshots.take();
        scenario.advance(1);
        follower.core.log.discardBodies();
        assertThat(follower.core.log.damage().status().bodies()).isPositive();
        assertThat(follower.status().notReady().toString()).contains("has deleted its messages to make room");
        assertHeals(follower);
    }

    /** No leader can exist without this member, so it cannot rejoin instead. */
    @ParameterizedTest
    @CsvSource({".idx, 20", ".seg, 12"})
    void aStartCountsOnAMemberThatHasJoinedSinceTheSnapshot(String suffix, int position) {
        startFilled(1);
        var unused = leader.core.snapshots.take();
        scenario.advance(1);
        long snapshot = leader.core.log.snapshotIndex();
        SimulatedMember joiner = scenario.nodes.join(new Begin.AwaitJoin());
        scenario.awaitChange(leader, Admin.Kind.JOIN, joiner, 30).join();
        assertThat(leader.core.log.snapshotIndex()).isPositive().isEqualTo(snapshot);

        scenario.nodes.crash(leader, false);
        leader.disk.flip(leader.disk.list("log-", suffix).get(0), position, 0xFF);
        leader.start();

        assertThat(isDamaged(leader)).isTrue();
        assertHeals(leader);
    }

    @ParameterizedTest
    @CsvSource({".idx, 20", ".seg, 12"})
    void aStartDoesNotCountOnAMemberThatHasJoinedAndLeftSinceTheSnapshot(String suffix, int position) {
        startFilled(1);
        var unused = leader.core.snapshots.take();
        scenario.advance(1);
        long snapshot = leader.core.log.snapshotIndex();
        SimulatedMember joiner = scenario.nodes.join(new Begin.AwaitJoin());
        scenario.awaitChange(leader, Admin.Kind.JOIN, joiner, 30).join();
        scenario.awaitChange(leader, Admin.Kind.REMOVE, joiner, 30).join();
        assertThat(leader.core.log.snapshotIndex()).isPositive().isEqualTo(snapshot);

        scenario.nodes.crash(leader, false);
        leader.disk.flip(leader.disk.list("log-", suffix).get(0), position, 0xFF);

        assertThatThrownBy(leader::start).isInstanceOf(CorruptLogException.class);
    }

    @Test
    void aStartThatIsRefusedForASegmentHeaderLeavesTheTornTail() {
        startFilled(1);
        var unused = leader.core.snapshots.take();
        scenario.advance(1);
        scenario.nodes.crash(leader, false);
        List<String> segments = leader.disk.list("log-", ".seg");
        leader.disk.flip(segments.get(0), 12, 0xFF);
        String last = segments.get(segments.size() - 1);
        leader.disk.flip(last, leader.disk.bytes(last).length - 1, 0xFF);
        byte[] torn = leader.disk.bytes(last);

        assertThatThrownBy(leader::start)
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(segments.get(0));

        assertThat(leader.disk.bytes(last)).isEqualTo(torn);
    }

    @Test
    void aSingleMemberRunsUntilACallNeedsADamagedMessage() {
        startFilled(1);
        leader.wallClockOffset = 1_000_000;
        flip(leader, 3);
        awaitDamage(leader);
        scenario.advance(5);
        assertThat(leader.core.log.damage().status().bodies()).isOne();
        assertThat(leader.status().figures().get(RepairFigures.VERIFIED_SECONDS))
                .isBetween(1_000.0, 1_100.0);

        scenario.nodes.toleratesStops = true;
        var taken = (Result.Taken) scenario.apply(leader, new Command.Take(QUEUE, 3), 5);
        assertThat(leader.core.log.body(taken.bodyQueue(), 2)).isNotNull();
        scenario.nodes.run(leader, () -> leader.core.log.body(taken.bodyQueue(), 3));
        assertThat(scenario.nodes.stops).singleElement().asString().contains("is damaged");
    }

    /** On the Raft thread, they would stop the member. */
    @Test
    void malformedRequestsAndResponsesAreRejectedOnArrival() {
        start(1);
        assertThat(List.of(new BodyRequest(1, new byte[1]), new BodyResponse(1, new byte[1])))
                .map(message ->
                        new Envelope(IsolatedCore.CLUSTER, IsolatedCore.THIRD, "", "", leader.incarnation(), message))
                .allSatisfy(envelope -> assertThatThrownBy(() -> leader.core.validate(envelope))
                        .isInstanceOf(MalformedBytesException.class));
    }

    @Test
    void olderMembersAreNotAsked() {
        start(3);
        for (SimulatedMember member : List.of(leader, scenario.followers().get(1))) {
            member.formatLevel = 10;
            member.sendsReports = false;
        }
        fill();
        scenario.network = (to, message) -> {
            assertThat(message).isNotInstanceOf(BodyRequest.class);
            return true;
        };
        flip(follower, 3);
        awaitDamage(follower);
        scenario.advance(5);
        assertThat(follower.core.log.damage().isRepairable()).isFalse();
        assertThat(follower.core.log.damage().status().bodies()).isOne();
    }

    @Test
    @Tag("gate")
    void aRepairSurvivesAPowerCutAtEveryOperation() {
        boolean cut = true;
        for (int operation = 1; cut; operation++) {
            startFilled(3);
            follower.core.snapshots.take();
            scenario.advance(1);
            long acknowledged = follower.core.log.durableIndex();
            long term = follower.core.log.term();
            flip(follower, 2);
            follower.disk.faultIn(operation, Fault.POWER_CUT);
            scenario.within(30, () -> !follower.up || isDamaged(follower));
            scenario.within(60, () -> !follower.up || !isDamaged(follower));
            cut = !follower.up;
            if (cut) {
                follower.start();
                assertThat(follower.core.log.lastIndex()).isGreaterThanOrEqualTo(acknowledged);
                assertThat(follower.core.log.term()).isEqualTo(term);
                scenario.advance(1);
            } else {
                follower.disk.faultIn(0, Fault.POWER_CUT);
                assertThat(operation).isGreaterThan(20);
            }
            assertHeals(follower);
            noMemberHasStopped();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, could not retain its messages", "false, is repairing its files"})
    void aBackupThatLacksBodiesFails(boolean discarded, String reason) {
        startFilled(3);
        scenario.within(5, follower.core.snapshots.take()::isDone);
        var out = new OutputStream() {
            @Override
            public void write(int unused) {
                if (!isDamaged(follower) && discarded) {
                    follower.core.log.discardBodies();
                }
            }
        };
        if (!discarded) {
            flip(follower, 1);
        }

        assertThatThrownBy(() -> new ReplicaFacade(follower.core).backup(out, Clock.SYSTEM, () -> null))
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining(reason);
    }
}
