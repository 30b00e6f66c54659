package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A single node stalls for 600 ms on each of many consecutive fsyncs. It must still detect a step of its wall clock.
 */
@Tag("deterministic")
class ClockStepOnSlowDiskTest {
    private final NodeScenario scenario = new NodeScenario(1);
    private final SimulatedMember node = scenario.leader();

    private void stallAndResume(int millis) {
        scenario.nodes.advance(millis);
        for (int i = 0; i < 5; i++) {
            scenario.step();
        }
    }

    @Test
    void nextLongStallExpiresNothingEarly() {
        var sending = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), -1, 600_000);
        scenario.awaitResult(
                scenario.submit(node, new SendingCommand.SendEach(NodeScenario.QUEUE, List.of(sending)), 30));
        stallAndResume(600);
        node.wallClockOffset = 3_600_000;
        for (int i = 0; i < 100; i++) {
            stallAndResume(600);
        }
        stallAndResume(5_000);
        scenario.advance(2);

        Result taken = scenario.awaitResult(scenario.submit(node, new Command.Take(NodeScenario.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count())
                .as("a TTL of ten minutes, after 75 s")
                .isEqualTo(1);
    }
}
