package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Adds a node that is slow, too old, or dies while it applies the log, to a cluster that would need its vote. A client sends
 * meanwhile, and no send may fail. {@code -Dsimulation.joiner.schedules=} sets the number of seeds, and
 * {@code -Dsimulation.seed=} the first.
 */
@Tag("deterministic")
@ParameterizedClass
@MethodSource("seeds")
class JoinerSimulationTest {
    private static final int SEND_TIMEOUT_SECONDS = 2;

    @AutoClose
    final SuppressedLogging silence = new SuppressedLogging();

    private final List<CompletableFuture<Result>> sends = new ArrayList<>();
    private final SplittableRandom random;
    private final NodeScenario scenario;
    private final SimulatedMember leader;
    private final SimulatedMember joiner;

    static LongStream seeds() {
        long first = Long.getLong("simulation.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("simulation.joiner.schedules", 4));
    }

    /** Any four consecutive seeds cover both cluster sizes, with a joiner of this release and with one of 0.5.0. */
    JoinerSimulationTest(long seed) {
        random = new SplittableRandom(seed);
        scenario = new NodeScenario(seed % 2 == 0 ? 1 : 3, Long.MAX_VALUE);
        leader = scenario.leader();
        scenario.advance(2);
        scenario.followers().stream().limit(1).forEach(follower -> scenario.nodes.crash(follower, false));
        joiner = scenario.nodes.join(new Begin.AwaitJoin());
        joiner.sendsReports = seed / 2 % 2 == 0;
    }

    @Test
    void slowJoinerVotesOnlyOnceItHasTheLog() {
        long backlogEnd = storeBacklog(10_000);
        scenario.nodes.network.inboundBytesPerSecond[joiner.slot] = random.nextInt(30_000, 50_000);
        join();
        sendUntil(60, 10, this::votes);

        assertThat(votes()).isTrue();
        assertThat(joiner.core.appliedIndex()).isGreaterThanOrEqualTo(backlogEnd);
        assertEverySendSucceeds();
    }

    @Test
    void joinerWhoseLinkIsSlowerThanTheTrafficNeverVotes() {
        storeBacklog(10_000);
        scenario.nodes.network.inboundBytesPerSecond[joiner.slot] = 40_000;
        join();
        for (int second = 0; second < 30; second++) {
            for (int i = 0; i < 6; i++) {
                sends.add(send(10_000));
            }
            sendUntil(1, 10, () -> false);
        }
        assertEverySendSucceeds();
        assertThat(votes()).isFalse();
    }

    @Test
    void distantJoinerIsPromotedUnderSteadyTraffic() {
        storeBacklog(10);
        scenario.nodes.network.oneWayNanos = random.nextInt(5, 20) * SimulatedNodes.MILLI;
        join();
        sendUntil(20, 1, this::votes);

        assertThat(votes()).isTrue();
        assertEverySendSucceeds();
    }

    @Test
    void joinerThatDiesWhileApplyingVotesOnlyOnceItSurvives() {
        long fatalIndex = storeBacklog(100) - random.nextInt(10);
        dieWhen(() -> joiner.core.appliedIndex() >= fatalIndex);
        join();
        for (int start = 0; start < 3; start++) {
            sendUntil(random.nextInt(2, 6), 20, this::votes);
            assertThat(votes()).isFalse();
            assertThat(joiner.up).isFalse();
            scenario.nodes.start(joiner);
        }

        dieWhen(() -> false);
        sendUntil(10, 20, this::votes);
        assertThat(votes()).isTrue();
        assertEverySendSucceeds();
    }

    @Test
    void joinerThatStoresButDoesNotApplyNeverVotes() {
        long stuckAt = storeBacklog(100) - 1;
        joiner.sendsReports = true;
        scenario.nodes.rewriteMessages(e ->
                e.message() instanceof PeerMessage.MemberReport && e.senderId().equals(joiner.name)
                        ? new PeerMessage.MemberReport(
                                CommandCodec.LEVEL, stuckAt, 1L << 40, PeerMessage.MemberReport.MAX_BYTES)
                        : e.message());
        join();
        sendUntil(8, 20, this::votes);
        assertThat(votes()).isFalse();

        joiner.sendsReports = false;
        sendUntil(8, 20, this::votes);
        assertThat(votes())
                .as("after a rollback to a release that reports nothing")
                .isTrue();
    }

    @Test
    void tooOldJoinerIsRefusedByName() {
        storeBacklog(10);
        runOlderRelease();
        CompletableFuture<JoinOutcome> outcome = join();
        sendUntil(5, 10, outcome::isDone);

        assertThatThrownBy(() -> outcome.getNow(null))
                .hasCauseInstanceOf(MembershipException.class)
                .hasMessageContainingAll(joiner.name + " runs an older release", "level " + joiner.formatLevel);
        assertThat(leader.core.consensus.member(joiner.incarnation())).isNull();
        assertEverySendSucceeds();
    }

    @Test
    void learnerThatTurnsOutTooOldNeverVotes() {
        storeBacklog(10);
        joiner.sendsReports = false;
        joiner.formatLevel = 0;
        join();
        scenario.within(5, () -> leader.core.consensus.member(joiner.incarnation()) != null);
        joiner.formatLevel = CommandCodec.LEVEL_8;
        sendUntil(5, 20, this::votes);

        assertThat(votes()).isFalse();
        assertEverySendSucceeds();
    }

    @Test
    void olderJoinerVotesIfItCanReadTheLog() {
        runOlderRelease();
        CompletableFuture<JoinOutcome> outcome = join();
        scenario.within(10, outcome::isDone);

        assertThat(outcome).isCompletedWithValue(JoinOutcome.VOTER);
        assertEverySendSucceeds();
    }

    private void runOlderRelease() {
        joiner.sendsReports = false;
        joiner.formatLevel = random.nextInt(CommandCodec.LEVEL_5, CommandCodec.LEVEL_9);
        dieWhen(() -> joiner.core.state().level() > joiner.formatLevel);
    }

    /** The joiner acknowledges entries before it applies them, but does not reach its next tick. */
    private void dieWhen(BooleanSupplier condition) {
        joiner.atStep = step -> {
            if (step == BatchStep.TICK && condition.getAsBoolean()) {
                throw new OutOfMemoryError("Java heap space");
            }
        };
    }

    /** Returns the index of the backlog's last entry. */
    private long storeBacklog(int messageBytes) {
        for (int left = random.nextInt(20, 40); left > 0; left--) {
            scenario.awaitResult(send(messageBytes));
        }
        return leader.core.appliedIndex();
    }

    private CompletableFuture<JoinOutcome> join() {
        return scenario.requestChange(leader, Admin.Kind.JOIN, joiner, 60);
    }

    private CompletableFuture<Result> send(int bytes) {
        var body = numbered(bytes, random.nextLong());
        return scenario.submit(leader, new Command.Send(NodeScenario.QUEUE, body), SEND_TIMEOUT_SECONDS);
    }

    private boolean votes() {
        return leader.core.consensus.configuration().isVoter(joiner.incarnation());
    }

    private void sendUntil(int maxSeconds, int stepsPerSend, BooleanSupplier done) {
        long end = scenario.nodes.now + TimeUnit.SECONDS.toNanos(maxSeconds);
        while (scenario.nodes.now < end && !done.getAsBoolean()) {
            if (random.nextInt(stepsPerSend) == 0) {
                sends.add(send(10));
            }
            scenario.step();
        }
    }

    private void assertEverySendSucceeds() {
        sendUntil(1, 10, () -> false);
        sends.forEach(scenario::awaitResult);
        assertThat(scenario.nodes.violations).isEmpty();
    }
}
