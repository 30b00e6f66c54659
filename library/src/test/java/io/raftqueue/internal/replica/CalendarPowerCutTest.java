package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.runtime.ReplicasFixture;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A power cut loses unsynced writes. The first clock checkpoint, and any that corrects it, must survive one. */
class CalendarPowerCutTest {
    private static void send(NodeStory story, long delayMillis, long lifeMillis) {
        var sending = new SendingCommand.Sending(ReplicasFixture.body("a"), delayMillis, lifeMillis);
        story.answered(
                story.submit(story.leader(), new SendingCommand.SendEach(NodeStory.QUEUE, List.of(sending)), 30));
    }

    private static int taken(NodeStory story) {
        Result taken = story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, 1), 30));
        return ((Result.Taken) taken).count();
    }

    private static void powerCut(NodeStory story, int seconds) {
        for (SimulatedMember member : story.nodes.members) {
            member.disk = member.disk.crash(write -> false);
            story.nodes.crash(member, false);
        }
        story.passes(seconds);
        List.copyOf(story.nodes.members).forEach(story.nodes::start);
        story.within(30, () -> story.leaderOrNull() != null);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aDelayGoesOnThroughTheFirstPowerCut(int voters) {
        NodeStory story = new NodeStory(voters);
        send(story, 30_000, -1);
        story.passes(5);

        powerCut(story, 60);

        assertThat(taken(story)).isEqualTo(1);
    }

    /** Models machines without a clock battery, whose clock is set shortly after each boot. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void clocksThatWereSetBeforeAPowerCutEndNothingEarly(int voters) {
        NodeStory story = new NodeStory(voters);
        story.passes(2);
        story.nodes.members.forEach(
                member -> member.core.wallClock.close()); // leaves an older clock checkpoint on disk
        story.nodes.members.forEach(member -> member.wallError = 3_600_000);
        story.passes(2);
        send(story, -1, 600_000);
        story.passes(5);

        powerCut(story, 10);

        assertThat(taken(story)).as("the TTL is ten minutes").isEqualTo(1);
    }
}
