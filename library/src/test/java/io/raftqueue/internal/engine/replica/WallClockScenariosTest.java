package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests durations across full cluster restarts while the wall clocks keep running. */
@Tag("deterministic")
class WallClockScenariosTest {
    private static MessageBody body(String key) {
        return new MessageBody(new byte[10], "text/plain", Map.of(), 0, key);
    }

    private static long send(NodeScenario scenario, long delaySeconds, long timeToLiveSeconds, String key) {
        Result sent = scenario.awaitResult(scenario.submit(
                scenario.leader(),
                new SendingCommand.SendEach(
                        NodeScenario.QUEUE,
                        List.of(new SendingCommand.OutgoingMessage(
                                body(key),
                                delaySeconds > 0 ? delaySeconds * 1_000 : -1,
                                timeToLiveSeconds > 0 ? timeToLiveSeconds * 1_000 : -1))),
                30));
        return ((Result.SentEach) sent).ids().get(0);
    }

    private static int taken(NodeScenario scenario) {
        Result taken =
                scenario.awaitResult(scenario.submit(scenario.leader(), new Command.Take(NodeScenario.QUEUE, 1), 30));
        return ((Result.Taken) taken).count();
    }

    private static void restartAllAfter(NodeScenario scenario, int seconds) {
        List.copyOf(scenario.nodes.members).forEach(m -> scenario.nodes.crash(m, false));
        scenario.advance(seconds);
        List.copyOf(scenario.nodes.members).forEach(scenario.nodes::start);
        scenario.within(30, () -> scenario.leaderOrNull() != null);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void delaysAndTtlsElapseDuringOutage(int voters) {
        NodeScenario scenario = new NodeScenario(voters);
        send(scenario, 15, 0, null);
        scenario.advance(1);
        restartAllAfter(scenario, 20);
        assertThat(taken(scenario)).as("due meanwhile").isEqualTo(1);

        send(scenario, 0, 15, null);
        scenario.advance(1);
        restartAllAfter(scenario, 20);
        assertThat(taken(scenario)).as("expired meanwhile").isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void idempotencyKeyExpiresAfterWindow(int voters) {
        NodeScenario scenario = new NodeScenario(voters);
        long first = send(scenario, 0, 0, "nightly");
        restartAllAfter(scenario, 300);
        assertThat(send(scenario, 0, 0, "nightly")).isEqualTo(first);
        restartAllAfter(scenario, 400);
        assertThat(send(scenario, 0, 0, "nightly")).isGreaterThan(first);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void leasePausesDuringOutageAndExpiresAcrossShortRuns(int voters) {
        NodeScenario scenario = new NodeScenario(voters);
        send(scenario, 0, 0, null);
        scenario.awaitResult(
                scenario.submit(scenario.leader(), new DeliveryCommand.Lease(NodeScenario.QUEUE, 1, 0, 8_000, 7), 30));
        restartAllAfter(scenario, 60);
        assertThat(taken(scenario))
                .as("the lease does not run during the outage")
                .isZero();
        for (int run = 0; run < 4; run++) {
            scenario.advance(3);
            restartAllAfter(scenario, 1);
        }
        assertThat(taken(scenario)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void oneWrongClockExpiresNothingEarly(long error) {
        NodeScenario scenario = new NodeScenario(3);
        send(scenario, 100, 0, null);
        scenario.advance(1);
        scenario.nodes.members.get(0).wallClockOffset = error;
        restartAllAfter(scenario, 20);
        assertThat(taken(scenario)).isZero();
        scenario.advance(90);
        assertThat(taken(scenario)).isEqualTo(1);
    }

    /** No member knows whether the workers could use that time, because their acks were blocked too. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void leasePausesWhileClusterIsSuspended(int voters) {
        NodeScenario scenario = new NodeScenario(voters);
        send(scenario, 0, 0, null);
        send(scenario, 30, 0, null);
        scenario.awaitResult(
                scenario.submit(scenario.leader(), new DeliveryCommand.Lease(NodeScenario.QUEUE, 1, 0, 8_000, 7), 30));
        scenario.nodes.members.forEach(m -> m.paused = true);
        scenario.advance(60);
        scenario.nodes.members.forEach(m -> m.paused = false);
        scenario.advance(2);
        scenario.within(30, () -> scenario.leaderOrNull() != null);
        assertThat(taken(scenario)).as("the delayed one is due").isEqualTo(1);
        assertThat(taken(scenario)).as("the other one is still leased").isZero();
        scenario.advance(9);
        assertThat(taken(scenario)).isEqualTo(1);
    }

    /** Cluster time follows the leader's clock and drifts a little with each leader. */
    @Test
    void deduplicationWindowHoldsDespiteClockDrift() {
        NodeScenario scenario = new NodeScenario(3);
        scenario.awaitResult(scenario.submit(
                scenario.leader(),
                new Command.Configure(NodeScenario.QUEUE, Map.of(Setting.DEDUPLICATION_WINDOW, 60_000L)),
                30));
        scenario.leader().clockRate = 0.5;
        scenario.advance(140);
        long first = send(scenario, 0, 0, "once");
        restartAllAfter(scenario, 5);
        assertThat(send(scenario, 0, 0, "once")).isEqualTo(first);
    }
}
