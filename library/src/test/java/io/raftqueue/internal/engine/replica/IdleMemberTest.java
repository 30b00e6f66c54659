package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An idle member skips most ticks, and its timers are as precise as those of a busy one. */
@Tag("deterministic")
class IdleMemberTest {
    private static final String QUEUE = NodeScenario.QUEUE;
    private static final long HOUR = 3_600_000;
    private static final long FSYNC_MILLIS = 300;

    /** The regular interval of ticks, and the step of a scenario. */
    private static final long TICK_MILLIS = 10;

    /** Expirations within this interval share one entry. */
    private static final long EXPIRY_MILLIS = 200;

    private NodeScenario scenario;

    private SimulatedMember startIdle(int voters, ConsensusOptions options) {
        var nodes = new SimulatedNodes(1);
        nodes.options = options;
        return startIdle(nodes, voters);
    }

    private SimulatedMember startIdle(SimulatedNodes nodes, int voters) {
        scenario = new NodeScenario(nodes, voters);
        scenario.advance(2);
        return scenario.leader();
    }

    private SimulatedMember startIdle(int voters) {
        return startIdle(voters, ConsensusOptions.defaults());
    }

    private long millis() {
        return scenario.nodes.now / SimulatedNodes.MILLI;
    }

    private long millisUntil(BooleanSupplier condition) {
        long start = millis();
        scenario.within(60, condition);
        return millis() - start;
    }

    private void send(int count, long delayMillis) {
        var message = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), delayMillis, -1);
        scenario.apply(sendCopies(QUEUE, count, message));
    }

    /** Returns how long after the next deadline of a message the leader applies an entry, having slept until then. */
    private long millisLate(SimulatedMember leader) {
        long due = leader.core.state().nextDue();
        long ticks = leader.ticks;
        long waited = millisUntil(() -> leader.core.state().time() >= due);
        assertThat(leader.ticks - ticks).as("ticks").isLessThan(waited / TICK_MILLIS / 2);
        return leader.core.state().time() - due;
    }

    @ParameterizedTest
    @CsvSource({"200, 20", "1000, 4", "10000, 4"})
    void soleMemberSleepsWithoutStallingOrLosingTime(long electionMillis, long wakeUpsPerSecond) {
        SimulatedMember node = startIdle(1, ConsensusOptions.of(Duration.ofMillis(electionMillis)));
        node.ticks = 0;
        node.wakeUps = 0;
        long behind = node.core.now() / SimulatedNodes.MILLI - node.core.consensus.clusterTime();
        node.afterBatch = now -> assertThat(node.core.stalls.recentlyStalled()).isFalse();

        scenario.advance(6);

        assertThat(node.wakeUps).isEqualTo(6 * wakeUpsPerSecond);
        assertThat(node.ticks).isEqualTo(3);
        assertThat(node.core.now() / SimulatedNodes.MILLI - node.core.consensus.clusterTime())
                .isEqualTo(behind);
    }

    /** Besides the five heartbeats a second, each member sends reports, and probes the leader with a read. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leaderFollowersAndStandbyTickOnlyForTheirMessages(boolean oneIsDown) {
        Fleet fleet = Fleet.withStandbys(true, 1);
        scenario = fleet.scenario;
        if (oneIsDown) {
            fleet.nodes.kill(scenario.followers().get(0));
        }
        Map<SimulatedMember, PublishedStatus> statuses = new HashMap<>();
        for (SimulatedMember member : fleet.running()) {
            var status = new PublishedStatus(new CoreStatusSource(member.core));
            member.afterBatch = now -> status.publish(now, false);
            statuses.put(member, status);
        }
        scenario.advance(2);
        fleet.running().forEach(member -> member.ticks = 0);

        scenario.advance(5);

        assertThat(fleet.node(3).core.consensus.role()).isEqualTo(RaftRole.LEARNER);
        statuses.forEach((member, status) -> {
            assertThat(status.status().ready()).as(member.name).isTrue();
            assertThat(member.ticks).as(member.name).isBetween(5L * 5, 5L * 15);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void delaysAndLeasesExpireOnTime(int voters) {
        SimulatedMember leader = startIdle(voters);
        for (long millis = 3_000; millis < 3_250; millis += 30) { // at every phase of the sleep
            send(1, millis);
            assertThat(millisLate(leader)).as("delay").isLessThanOrEqualTo(EXPIRY_MILLIS);

            scenario.apply(new DeliveryCommand.Lease(QUEUE, 1, 0, millis, 7));
            assertThat(millisLate(leader)).as("lease").isLessThanOrEqualTo(EXPIRY_MILLIS);
            scenario.apply(new Command.Purge(QUEUE));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void rateLimitRefillsOnTime(int voters) {
        SimulatedMember leader = startIdle(voters);
        scenario.apply(new Command.Configure(QUEUE, Map.of(Setting.RATE_MESSAGES, 1L, Setting.RATE_PERIOD, 3_030L)));
        send(2, -1);
        scenario.apply(new Command.Take(QUEUE, 1));

        assertThat(millisLate(leader)).isLessThanOrEqualTo(TICK_MILLIS);
    }

    @Test
    void redriveKeepsItsRate() {
        SimulatedMember node = startIdle(1);
        send(3, -1);
        scenario.apply(
                rejectionOf(QUEUE, (Result.Leased) scenario.apply(new DeliveryCommand.Lease(QUEUE, 3, 0, 0, 7))));

        scenario.apply(new StartRedrive(QUEUE, true, null, true, List.of(QUEUE), List.of(), null, 1, 1));

        assertThat(millisUntil(() -> node.core.stateWatcher.of(QUEUE).depth() == 3))
                .isBetween(3_000L, 3_100L);
    }

    @Test
    void soleMemberNoticesThatItsDiskIsNearlyFull() {
        var nodes = new SimulatedNodes(1);
        nodes.logOptions = nodes.logOptions.withWatermark(1 << 20, 0.1);
        SimulatedMember node = startIdle(nodes, 1);
        node.disk.capacity(node.disk.totalBytes() - node.disk.usableBytes());

        assertThat(millisUntil(() -> node.core.disk.stats().belowWatermark())).isLessThanOrEqualTo(2_000);
    }

    @Test
    void followerCampaignsAtItsElectionTimeout() {
        ConsensusOptions usual = ConsensusOptions.defaults();
        SimulatedMember leader = startIdle(
                2,
                new ConsensusOptions(
                        Duration.ofMillis(1_020),
                        Duration.ofMillis(1_021),
                        usual.heartbeatInterval(),
                        usual.quorumTimeout(),
                        usual.brokenLinkDelay(),
                        usual.windowEntries(),
                        usual.windowBytes(),
                        usual.batchBytes(),
                        usual.promotionLag(),
                        0));
        SimulatedMember follower = scenario.followers().get(0);
        awaitHeartbeat();
        leader.paused = true;

        assertThat(millisUntil(() -> follower.core.consensus.leader() == null)).isBetween(1_020L, 1_020 + TICK_MILLIS);
    }

    @Test
    void brokenConnectionsToTheLeaderStartAnElectionWithoutThatTimeout() {
        SimulatedMember leader = startIdle(3);
        awaitHeartbeat();
        scenario.nodes.kill(leader);

        assertThat(millisUntil(() -> scenario.leaderOrNull() != null))
                .isLessThanOrEqualTo(
                        ConsensusOptions.defaults().brokenLinkDelay().toMillis() + 2 * TICK_MILLIS);
    }

    @Test
    void batchInFlightIsSentToTheNextLeaderWithoutATimeout() {
        SimulatedMember leader = startIdle(3);
        List<SimulatedMember> followers = scenario.followers();
        scenario.nodes.crash(leader, false);
        var send = scenario.send(followers.get(0), 1, 30);
        scenario.step();
        scenario.nodes.breakConnections(leader);
        scenario.awaitLeader();

        assertThat(millisUntil(send::isDone)).isLessThanOrEqualTo(TICK_MILLIS);
    }

    @Test
    void leaderStepsDownAtItsQuorumTimeout() {
        SimulatedMember leader = startIdle(3);
        awaitHeartbeat();
        scenario.followers().forEach(follower -> follower.paused = true);

        assertThat(millisUntil(() -> !leader.leads())).isEqualTo(2_000 + TICK_MILLIS);
    }

    @Test
    void leaderSendsHeartbeatsOnTime() {
        startIdle(3);
        awaitHeartbeat();

        assertThat(List.of(awaitHeartbeat(), awaitHeartbeat())).containsOnly(200L);
    }

    /** Returns how many milliseconds pass until a heartbeat has been answered. */
    private long awaitHeartbeat() {
        boolean[] answered = {false};
        scenario.network = (to, message) -> {
            answered[0] |= message instanceof PeerMessage.Consensus c
                    && c.envelope().message() instanceof RaftMessage.HeartbeatResponse;
            return true;
        };
        return millisUntil(() -> answered[0]);
    }

    @Test
    void stallThatBeginsWithASleepStopsLeaseTime() {
        SimulatedMember node = startIdle(1);
        long wakeUps = node.wakeUps;
        scenario.within(1, () -> node.wakeUps > wakeUps);
        long time = node.core.consensus.clusterTime();

        scenario.nodes.advance(2_010);

        assertThat(node.wakeUps).isEqualTo(wakeUps + 2);
        assertThat(node.core.consensus.clusterTime()).isEqualTo(time);
    }

    private void fill(String queue, Map<Setting, Long> settings) {
        scenario.apply(new Command.Configure(queue, settings));
        var message = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), -1, -1);
        scenario.apply(sendCopies(queue, 100, message));
    }

    /**
     * Messages that wait for a consumer or for a distant deadline do not keep a member awake. A busy member ticks 100
     * times a second.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void memberSleepsWithWaitingMessagesOfEveryKind(int voters) {
        startIdle(voters);
        fill("delayed", Map.of(Setting.DELAY, HOUR));
        fill("expiring", Map.of(Setting.TIME_TO_LIVE, HOUR));
        fill("paused", Map.of(Setting.PAUSED, 1L));
        fill("limited", Map.of(Setting.RATE_MESSAGES, 1L, Setting.RATE_PERIOD, HOUR));
        scenario.apply(new Command.Take("limited", 1));
        fill("leased", Map.of(Setting.MAX_DELIVERIES, 1L));
        scenario.apply(new DeliveryCommand.Lease("leased", 10, 0, HOUR, 7));
        scenario.apply(new DeliveryCommand.Lease("leased", 10, 0, 1_000, 8)); // these become dead letters
        scenario.advance(5);
        scenario.nodes.members.forEach(member -> member.ticks = 0);

        scenario.advance(4);

        assertThat(scenario.nodes.members)
                .allSatisfy(member -> assertThat(member.ticks).as(member.name).isLessThanOrEqualTo(4L * 15));
    }

    /** The pause after a rewrite is as long as the rewrite, which on a slow disk is longer than any activity is recent. */
    @Test
    @Tag("gate")
    void soleMemberRewritesPinningBodiesHalfOfTheTime() {
        var nodes = new SimulatedNodes(1);
        nodes.logOptions = nodes.logOptions.withSegmentBytes(2 << 20);
        SimulatedMember node = startIdle(nodes, 1);
        var old = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), HOUR, -1);
        scenario.apply(sendCopies(QUEUE, 2_500, old));
        scenario.sendInTurn(node, 3, 1 << 20, 30);
        scenario.apply(new Command.Take(QUEUE, 3));
        node.disk.fsyncLatency(() -> FSYNC_MILLIS * SimulatedNodes.MILLI);
        awaitRewrite(node);

        assertThat(awaitRewrite(node)).isLessThanOrEqualTo(2 * FSYNC_MILLIS + 50);

        scenario.advance(3);
        node.ticks = 0;
        scenario.advance(2);
        assertThat(node.ticks).as("ticks after the last rewrite").isLessThanOrEqualTo(2L * 15);
    }

    /** Returns the milliseconds until the next entry. */
    private long awaitRewrite(SimulatedMember node) {
        long start = millis();
        long index = node.core.log.lastIndex();
        scenario.within(10, () -> node.core.log.lastIndex() > index);
        return millis() - start;
    }
}
