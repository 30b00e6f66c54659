package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.runtime.ReplicasFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A single node stalls for 600 ms on each of many consecutive fsyncs. It must still detect a step of its wall clock.
 */
class ClockSetOnASlowDiskTest {
    private final NodeStory story = new NodeStory(1);
    private final SimulatedMember node = story.leader();

    private void stallsAndGoesOn(int millis) {
        story.nodes.advance(millis);
        for (int i = 0; i < 5; i++) {
            story.step();
        }
    }

    @Test
    void theNextLongStallEndsNothingEarly() {
        var sending = new SendingCommand.Sending(ReplicasFixture.body("a"), -1, 600_000);
        story.answered(story.submit(node, new SendingCommand.SendEach(NodeStory.QUEUE, List.of(sending)), 30));
        stallsAndGoesOn(600);
        node.wallError = 3_600_000;
        for (int i = 0; i < 100; i++) {
            stallsAndGoesOn(600);
        }
        stallsAndGoesOn(5_000);
        story.passes(2);

        Result taken = story.answered(story.submit(node, new Command.Take(NodeStory.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count())
                .as("a TTL of ten minutes, after 75 s")
                .isEqualTo(1);
    }
}
