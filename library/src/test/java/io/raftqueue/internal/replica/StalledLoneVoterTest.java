package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.consensus.RaftMessage;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.runtime.ReplicasFixture;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * A single voter remains leader after a stall. Commands forwarded by a learner must then follow the new no-op, like its
 * own.
 */
class StalledLoneVoterTest {
    private static boolean isAnswer(PeerMessage message) {
        return message instanceof PeerMessage.Consensus c
                && (c.envelope().message() instanceof RaftMessage.AppendResponse
                        || c.envelope().message() instanceof RaftMessage.HeartbeatResponse);
    }

    @Test
    void aMessageOfALearnerHasItsWholeTimeToLive() {
        NodeStory story = new NodeStory(1);
        SimulatedMember leader = story.leader();
        story.passes(1);
        SimulatedMember learner = story.nodes.join();
        story.network = (to, message) -> !(isAnswer(message) && learner.core.session.open()); // prevents promotion
        story.within(30, learner.core.session::open);
        assertThat(leader.core.consensus.configuration().voters()).hasSize(1);
        leader.paused = true;
        story.passes(60);
        var sending = new SendingCommand.Sending(ReplicasFixture.body("a"), -1, 30_000);
        CompletableFuture<Result> sent =
                story.submit(learner, new SendingCommand.SendEach(NodeStory.QUEUE, List.of(sending)), 30);
        story.step();
        leader.paused = false;
        while (story.nodes.network.pending(
                learner.slot, leader.slot)) { // as on the Raft thread: tasks first, then the tick
            PeerMessage.Envelope waited = story.nodes.network.poll(learner.slot, leader.slot, false);
            if (!isAnswer(waited.message())) {
                leader.receive(waited);
            }
        }
        leader.tick();
        story.network = (to, message) -> true;
        assertThat(story.answered(sent)).isInstanceOf(Result.SentEach.class);

        Result taken = story.answered(story.submit(leader, new Command.Take(NodeStory.QUEUE, 1), 30));

        assertThat(((Result.Taken) taken).count()).isEqualTo(1);
    }
}
