package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.queue.Setting;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests durations across full cluster restarts while the wall clocks keep running. */
class CalendarStoriesTest {
    private static MessageBody body(String key) {
        return new MessageBody(new byte[10], "text/plain", Map.of(), 0, key);
    }

    private static long send(NodeStory story, long delaySeconds, long timeToLiveSeconds, String key) {
        Result sent = story.answered(story.submit(
                story.leader(),
                new SendingCommand.SendEach(
                        NodeStory.QUEUE,
                        List.of(new SendingCommand.Sending(
                                body(key),
                                delaySeconds > 0 ? delaySeconds * 1_000 : -1,
                                timeToLiveSeconds > 0 ? timeToLiveSeconds * 1_000 : -1))),
                30));
        return ((Result.SentEach) sent).ids().get(0);
    }

    private static int taken(NodeStory story) {
        Result taken = story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, 1), 30));
        return ((Result.Taken) taken).count();
    }

    private static void allDown(NodeStory story, int seconds) {
        List.copyOf(story.nodes.members).forEach(m -> story.nodes.crash(m, false));
        story.passes(seconds);
        List.copyOf(story.nodes.members).forEach(story.nodes::start);
        story.within(30, () -> story.leaderOrNull() != null);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void delaysAndLivesGoOnWhileAllAreDown(int voters) {
        NodeStory story = new NodeStory(voters);
        send(story, 15, 0, null);
        story.passes(1);
        allDown(story, 20);
        assertThat(taken(story)).as("due meanwhile").isEqualTo(1);

        send(story, 0, 15, null);
        story.passes(1);
        allDown(story, 20);
        assertThat(taken(story)).as("expired meanwhile").isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aKeyIsForgottenWhenItsWindowIsOver(int voters) {
        NodeStory story = new NodeStory(voters);
        long first = send(story, 0, 0, "nightly");
        allDown(story, 300);
        assertThat(send(story, 0, 0, "nightly")).isEqualTo(first);
        allDown(story, 400);
        assertThat(send(story, 0, 0, "nightly")).isGreaterThan(first);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aLeaseStandsStillWhileAllAreDownAndEndsInShortRuns(int voters) {
        NodeStory story = new NodeStory(voters);
        send(story, 0, 0, null);
        story.answered(story.submit(story.leader(), new DeliveryCommand.Lease(NodeStory.QUEUE, 1, 0, 8_000, 7), 30));
        allDown(story, 60);
        assertThat(taken(story)).as("the lease does not run during the outage").isZero();
        for (int run = 0; run < 4; run++) {
            story.passes(3);
            allDown(story, 1);
        }
        assertThat(taken(story)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void oneWrongClockEndsNothingEarly(long error) {
        NodeStory story = new NodeStory(3);
        send(story, 100, 0, null);
        story.passes(1);
        story.nodes.members.get(0).wallError = error;
        allDown(story, 20);
        assertThat(taken(story)).isZero();
        story.passes(90);
        assertThat(taken(story)).isEqualTo(1);
    }

    /** No member knows whether the workers could use that time, because their acks were blocked too. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aLeaseStandsStillWhileAllArePaused(int voters) {
        NodeStory story = new NodeStory(voters);
        send(story, 0, 0, null);
        send(story, 30, 0, null);
        story.answered(story.submit(story.leader(), new DeliveryCommand.Lease(NodeStory.QUEUE, 1, 0, 8_000, 7), 30));
        story.nodes.members.forEach(m -> m.paused = true);
        story.passes(60);
        story.nodes.members.forEach(m -> m.paused = false);
        story.passes(2);
        story.within(30, () -> story.leaderOrNull() != null);
        assertThat(taken(story)).as("the delayed one is due").isEqualTo(1);
        assertThat(taken(story)).as("the other one is still leased").isZero();
        story.passes(9);
        assertThat(taken(story)).isEqualTo(1);
    }

    /** Cluster time follows the leader's clock and drifts a little with each leader. */
    @Test
    void aKeyIsKnownForItsWindowHoweverLongTheMembersRan() {
        NodeStory story = new NodeStory(3);
        story.answered(story.submit(
                story.leader(),
                new Command.Configure(NodeStory.QUEUE, Map.of(Setting.DEDUPLICATION_WINDOW, 60_000L)),
                30));
        story.leader().clockRate = 0.5;
        story.passes(140);
        long first = send(story, 0, 0, "once");
        allDown(story, 5);
        assertThat(send(story, 0, 0, "once")).isEqualTo(first);
    }
}
