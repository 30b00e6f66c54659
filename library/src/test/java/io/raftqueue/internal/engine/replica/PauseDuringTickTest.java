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

/** A pause may start after the Raft thread has sampled the clocks and before the tick that uses the sample. */
@Tag("deterministic")
class PauseDuringTickTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void delayElapsesDuringPause(boolean duringTick) {
        NodeScenario scenario = new NodeScenario(1);
        SimulatedMember node = scenario.leader();
        var sending = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), 30_000, -1);
        scenario.awaitResult(
                scenario.submit(node, new SendingCommand.SendEach(NodeScenario.QUEUE, List.of(sending)), 30));
        scenario.advance(1);
        node.core.sampleClocks();
        node.paused = true;
        scenario.advance(60);
        node.paused = false;
        if (duringTick) {
            node.core.tick();
        }
        scenario.advance(2);

        Result taken = scenario.awaitResult(scenario.submit(node, new Command.Take(NodeScenario.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count())
                .as("a delay of 30 s, after 63 s")
                .isEqualTo(1);
    }
}
