package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A power cut loses unsynced writes. The first clock checkpoint, and any that corrects it, must survive one. */
@Tag("deterministic")
class WallClockPowerCutTest {
    private static void send(NodeScenario scenario, long delayMillis, long ttlMillis) {
        var sending = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), delayMillis, ttlMillis);
        scenario.awaitResult(scenario.submit(
                scenario.leader(), new SendingCommand.SendEach(NodeScenario.QUEUE, List.of(sending)), 30));
    }

    private static int taken(NodeScenario scenario) {
        Result taken =
                scenario.awaitResult(scenario.submit(scenario.leader(), new Command.Take(NodeScenario.QUEUE, 1), 30));
        return ((Result.Taken) taken).count();
    }

    private static void powerCut(NodeScenario scenario, int seconds) {
        for (SimulatedMember member : scenario.nodes.members) {
            member.disk = member.disk.crash(write -> false);
            scenario.nodes.crash(member, false);
        }
        scenario.advance(seconds);
        List.copyOf(scenario.nodes.members).forEach(scenario.nodes::start);
        scenario.within(30, () -> scenario.leaderOrNull() != null);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void delayElapsesDuringFirstPowerCut(int voters) {
        NodeScenario scenario = new NodeScenario(voters);
        send(scenario, 30_000, -1);
        scenario.advance(5);

        powerCut(scenario, 60);

        assertThat(taken(scenario)).isEqualTo(1);
    }

    /** Models machines without a clock battery, whose clock is set shortly after each boot. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void clockStepBeforePowerCutExpiresNothingEarly(int voters) {
        NodeScenario scenario = new NodeScenario(voters);
        scenario.advance(2);
        scenario.nodes.members.forEach(
                member -> member.core.wallClock.close()); // leaves an older clock checkpoint on disk
        scenario.nodes.members.forEach(member -> member.wallClockOffset = 3_600_000);
        scenario.advance(2);
        send(scenario, -1, 600_000);
        scenario.advance(5);

        powerCut(scenario, 10);

        assertThat(taken(scenario)).as("the TTL is ten minutes").isEqualTo(1);
    }
}
