package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.runtime.ReplicasFixture;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The last entry of an idle cluster is old, so a member that has just received it does not know the current time yet.
 */
class CalendarAfterCatchingUpTest {
    /**
     * @param steps how long the member runs after catching up; a heartbeat arrives every 20 steps
     */
    @ParameterizedTest
    @ValueSource(ints = {3, 30})
    void aDelayGoesOnThoughAllEndJustAfterOneCaughtUp(int steps) {
        NodeStory story = new NodeStory(3);
        var sending = new SendingCommand.Sending(ReplicasFixture.body("a"), 150_000, -1);
        story.answered(
                story.submit(story.leader(), new SendingCommand.SendEach(NodeStory.QUEUE, List.of(sending)), 30));
        story.passes(1);
        SimulatedMember late = story.leader();
        story.nodes.crash(late, false);
        story.passes(100);
        SimulatedMember leader = story.leader();
        story.nodes.start(late);
        story.within(30, () -> late.core.state().appliedIndex() == leader.core.log.lastIndex());
        for (int i = 0; i < steps; i++) {
            story.step();
        }
        story.nodes.members.forEach(member -> story.nodes.crash(member, false));
        story.passes(100);
        story.nodes.start(late);
        story.nodes.start(leader);
        story.within(30, () -> story.leaderOrNull() != null);

        Result taken = story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count())
                .as("a delay of 150 s, after 200 s")
                .isEqualTo(1);
    }
}
