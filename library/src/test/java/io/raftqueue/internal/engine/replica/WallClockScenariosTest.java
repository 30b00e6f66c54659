package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests durations across restarts, power cuts and pauses of the whole cluster, while the wall clocks keep running. */
@Tag("deterministic")
class WallClockScenariosTest {
    private NodeScenario scenario;

    private static MessageBody body(String key) {
        return new MessageBody(new byte[10], "text/plain", Map.of(), 0, key);
    }

    private long send(long delaySeconds, long timeToLiveSeconds, String key) {
        long delay = delaySeconds > 0 ? delaySeconds * 1_000 : -1;
        long timeToLive = timeToLiveSeconds > 0 ? timeToLiveSeconds * 1_000 : -1;
        var message = new SendingCommand.OutgoingMessage(body(key), delay, timeToLive);
        return ((Result.SentEach) scenario.apply(sendCopies(NodeScenario.QUEUE, 1, message)))
                .ids()
                .get(0);
    }

    private void restartAllAfter(int seconds) {
        scenario.killAll();
        startAllAfter(seconds);
    }

    private void startAllAfter(int seconds) {
        scenario.advance(seconds);
        List.copyOf(scenario.nodes.members).forEach(scenario.nodes::start);
        scenario.awaitLeader();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void delaysAndTtlsElapseDuringOutage(int voters) {
        scenario = new NodeScenario(voters);
        send(15, 0, null);
        scenario.advance(1);
        restartAllAfter(20);
        assertThat(taken()).as("due meanwhile").isEqualTo(1);

        send(0, 15, null);
        scenario.advance(1);
        restartAllAfter(20);
        assertThat(taken()).as("expired meanwhile").isZero();

        var replica = new ReplicaFacade(scenario.leader().core);
        long skippedTo = replica.core.wallClock.millis() + 60_000;
        replica.skipTimeTo(skippedTo);
        assertThat(replica.messages(NodeScenario.QUEUE, Set.of(), 0, 1).clusterTime())
                .as("skips and listings count the outages once")
                .isEqualTo(skippedTo);
    }

    @Test
    void firstReadAfterAnOutageSeesAllThatFellDue() {
        scenario = new NodeScenario(1);
        SimulatedMember node = scenario.leader();
        scenario.apply(
                sendCopies(NodeScenario.QUEUE, 5_000, new SendingCommand.OutgoingMessage(body(null), 15_000, -1)));
        scenario.advance(1);
        scenario.killAll();
        scenario.advance(20);
        scenario.nodes.start(node);

        var read = new CompletableFuture<Void>();
        CompletableFuture<Long> depth =
                read.thenApply(done -> node.core.stateWatcher.table().depth());
        node.read(read, 10_000_000_000L);

        scenario.within(10, depth::isDone);
        assertThat(depth).isCompletedWithValue(5_000L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void idempotencyKeyExpiresAfterWindow(int voters) {
        scenario = new NodeScenario(voters);
        long first = send(0, 0, "nightly");
        restartAllAfter(300);
        assertThat(send(0, 0, "nightly")).isEqualTo(first);
        restartAllAfter(400);
        assertThat(send(0, 0, "nightly")).isGreaterThan(first);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void leasePausesDuringOutageAndExpiresAcrossShortRuns(int voters) {
        scenario = new NodeScenario(voters);
        send(0, 0, null);
        scenario.apply(new DeliveryCommand.Lease(NodeScenario.QUEUE, 1, 0, 8_000, 7));
        restartAllAfter(60);
        assertThat(taken()).as("the lease does not run during the outage").isZero();
        for (int run = 0; run < 4; run++) {
            scenario.advance(3);
            restartAllAfter(1);
        }
        assertThat(taken()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void oneWrongClockExpiresNothingEarly(long error) {
        scenario = new NodeScenario(3);
        send(100, 0, null);
        scenario.advance(1);
        scenario.nodes.members.get(0).wallClockOffset = error;
        restartAllAfter(20);
        assertThat(taken()).isZero();
        scenario.advance(90);
        assertThat(taken()).isEqualTo(1);
    }

    /** No member knows whether the workers could use that time, because their acks were blocked too. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void leasePausesWhileClusterIsSuspended(int voters) {
        scenario = new NodeScenario(voters);
        send(0, 0, null);
        send(30, 0, null);
        scenario.apply(new DeliveryCommand.Lease(NodeScenario.QUEUE, 1, 0, 8_000, 7));
        scenario.nodes.members.forEach(m -> m.paused = true);
        scenario.advance(60);
        scenario.nodes.members.forEach(m -> m.paused = false);
        scenario.advance(2);
        scenario.awaitLeader();
        assertThat(taken()).as("the delayed one is due").isEqualTo(1);
        assertThat(taken()).as("the other one is still leased").isZero();
        scenario.advance(9);
        assertThat(taken()).isEqualTo(1);
    }

    /** Cluster time follows the leader's clock and drifts a little with each leader. */
    @Test
    void deduplicationWindowHoldsDespiteClockDrift() {
        scenario = new NodeScenario(3);
        scenario.apply(new Command.Configure(NodeScenario.QUEUE, Map.of(Setting.DEDUPLICATION_WINDOW, 60_000L)));
        scenario.leader().clockRate = 0.5;
        scenario.advance(140);
        long first = send(0, 0, "once");
        restartAllAfter(5);
        assertThat(send(0, 0, "once")).isEqualTo(first);
    }

    private void powerCut(int seconds) {
        for (SimulatedMember member : scenario.nodes.members) {
            member.disk = member.disk.crash(write -> false);
            scenario.nodes.crash(member, false);
        }
        startAllAfter(seconds);
    }

    /** A power cut loses unsynced writes. The first clock checkpoint, and any that corrects it, must survive one. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void delayElapsesDuringFirstPowerCut(int voters) {
        scenario = new NodeScenario(voters);
        send(30, 0, null);
        scenario.advance(5);

        powerCut(60);

        assertThat(taken()).isEqualTo(1);
    }

    /** Models machines without a clock battery, whose clock is set shortly after each boot. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void clockStepBeforePowerCutExpiresNothingEarly(int voters) {
        scenario = new NodeScenario(voters);
        scenario.advance(2);
        scenario.nodes.members.forEach(
                member -> member.core.wallClock.close()); // leaves an older clock checkpoint on disk
        scenario.nodes.members.forEach(member -> member.wallClockOffset = 3_600_000);
        scenario.advance(2);
        send(0, 600, null);
        scenario.advance(5);

        powerCut(10);

        assertThat(taken()).as("the TTL is ten minutes").isEqualTo(1);
    }

    /**
     * The last entry of an idle cluster is old, so a member that has just received it does not know the current time yet.
     *
     * @param steps how long the member runs after catching up; a heartbeat arrives every 20 steps
     */
    @ParameterizedTest
    @ValueSource(ints = {3, 30})
    void delayElapsesIfClusterStopsRightAfterCatchUp(int steps) {
        scenario = new NodeScenario(3);
        send(150, 0, null);
        scenario.advance(1);
        SimulatedMember late = scenario.leader();
        scenario.nodes.crash(late, false);
        scenario.advance(100);
        SimulatedMember leader = scenario.leader();
        scenario.nodes.start(late);
        scenario.within(30, () -> late.core.state().appliedIndex() == leader.core.log.lastIndex());
        scenario.step(steps);
        scenario.nodes.members.forEach(member -> scenario.nodes.crash(member, false));
        scenario.advance(100);
        scenario.nodes.start(late);
        scenario.nodes.start(leader);
        scenario.awaitLeader();

        assertThat(taken()).as("a delay of 150 s, after 200 s").isEqualTo(1);
    }

    private void stallAndResume(int millis) {
        scenario.nodes.advance(millis);
        scenario.step(5);
    }

    /**
     * A single node stalls for 600 ms on each of many consecutive fsyncs. It must still detect a step of its wall clock.
     */
    @Test
    void nextLongStallExpiresNothingEarly() {
        scenario = new NodeScenario(1);
        send(0, 600, null);
        stallAndResume(600);
        scenario.leader().wallClockOffset = 3_600_000;
        for (int i = 0; i < 100; i++) {
            stallAndResume(600);
        }
        stallAndResume(5_000);
        scenario.advance(2);

        assertThat(taken()).as("a TTL of ten minutes, after 75 s").isEqualTo(1);
    }

    /**
     * An application may start a node, send a delayed message and exit between two ticks. Without a clock checkpoint, the
     * downtime would not count toward the delay.
     */
    @Test
    void clockCheckpointIsWrittenOnClose() {
        var node = new IsolatedCore();
        ReplicaCore core = node.start(new Begin.Standalone());
        for (int i = 0; i < 100 && !core.ready(); i++) {
            node.advance(core, 20);
            node.runDiskTasks();
            node.endOfBatch(core);
        }

        assertThat(core.ready()).isTrue();
        new ReplicaFacade(core).saveClock();
        assertThat(core.wallClock.latest()).isNotNull().matches(ClockCheckpoint::shared);
    }

    private int taken() {
        return scenario.take(NodeScenario.QUEUE, 1);
    }
}
