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

/**
 * The last entry of an idle cluster is old, so a member that has just received it does not know the current time yet.
 */
@Tag("deterministic")
class WallClockAfterCatchUpTest {
    /**
     * @param steps how long the member runs after catching up; a heartbeat arrives every 20 steps
     */
    @ParameterizedTest
    @ValueSource(ints = {3, 30})
    void delayElapsesIfClusterStopsRightAfterCatchUp(int steps) {
        NodeScenario scenario = new NodeScenario(3);
        var sending = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), 150_000, -1);
        scenario.awaitResult(scenario.submit(
                scenario.leader(), new SendingCommand.SendEach(NodeScenario.QUEUE, List.of(sending)), 30));
        scenario.advance(1);
        SimulatedMember late = scenario.leader();
        scenario.nodes.crash(late, false);
        scenario.advance(100);
        SimulatedMember leader = scenario.leader();
        scenario.nodes.start(late);
        scenario.within(30, () -> late.core.state().appliedIndex() == leader.core.log.lastIndex());
        for (int i = 0; i < steps; i++) {
            scenario.step();
        }
        scenario.nodes.members.forEach(member -> scenario.nodes.crash(member, false));
        scenario.advance(100);
        scenario.nodes.start(late);
        scenario.nodes.start(leader);
        scenario.within(30, () -> scenario.leaderOrNull() != null);

        Result taken =
                scenario.awaitResult(scenario.submit(scenario.leader(), new Command.Take(NodeScenario.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count())
                .as("a delay of 150 s, after 200 s")
                .isEqualTo(1);
    }
}
