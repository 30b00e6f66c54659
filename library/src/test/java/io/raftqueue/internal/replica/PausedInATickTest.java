package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.runtime.ReplicasFixture;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A pause may start after the Raft thread has sampled the clocks and before the tick that uses the sample. */
class PausedInATickTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDelayGoesOnThroughThePause(boolean inATick) {
        NodeStory story = new NodeStory(1);
        SimulatedMember node = story.leader();
        var sending = new SendingCommand.Sending(ReplicasFixture.body("a"), 30_000, -1);
        story.answered(story.submit(node, new SendingCommand.SendEach(NodeStory.QUEUE, List.of(sending)), 30));
        story.passes(1);
        node.core.sampleClocks();
        node.paused = true;
        story.passes(60);
        node.paused = false;
        if (inATick) {
            node.core.tick();
        }
        story.passes(2);

        Result taken = story.answered(story.submit(node, new Command.Take(NodeStory.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count())
                .as("a delay of 30 s, after 63 s")
                .isEqualTo(1);
    }
}
