package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** One nack gives several messages the same error text, which is stored once and can be read for each of them. */
class FailureTextStoriesTest {
    private final NodeStory story = new NodeStory(3);

    private static MessageBody text(String text) {
        return new MessageBody(text.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), 0, null);
    }

    private Result answered(Command command) {
        return story.answered(story.submit(story.leader(), command, 60));
    }

    private void snapshotAndRestartAll() {
        List<SimulatedMember> all = List.copyOf(story.nodes.members);
        for (SimulatedMember member : all) {
            long last = member.core.log.lastIndex();
            member.core.snapshots.take();
            story.within(60, () -> member.core.log.snapshotIndex() >= last);
        }
        all.forEach(member -> story.nodes.crash(member, true));
        all.forEach(SimulatedMember::start);
        story.within(60, () -> story.leaderOrNull() != null);
    }

    private String read(long bodyQueue, long body) {
        byte[] stored = story.leader().core.log.body(bodyQueue, body);
        assertThat(stored).as("body %d of %d", body, bodyQueue).isNotNull();
        return new String(MessageCodec.decode(stored).payload(), StandardCharsets.UTF_8);
    }

    @Test
    void aTextForThreeMessagesOutlivesARestartOfAll() {
        answered(new Command.SendAll(NodeStory.QUEUE, List.of(text("a"), text("b"), text("c"))));
        Result.Leased leased = (Result.Leased) answered(new DeliveryCommand.Lease(NodeStory.QUEUE, 3, 0, 60_000, 7));
        List<DeliveryCommand.Delivery> deliveries = LongStream.range(0, 3)
                .mapToObj(i -> new DeliveryCommand.Delivery(leased.firstId() + i, leased.entry()))
                .toList();
        answered(new DeliveryCommand.Nack(
                NodeStory.QUEUE,
                leased.queueUid(),
                deliveries,
                DeliveryCommand.Ending.RETRY,
                0,
                text("no such customer")));

        snapshotAndRestartAll();

        List<StoredMessage> messages =
                story.leader().core.state().messages(NodeStory.QUEUE, EnumSet.allOf(StoredState.class), 0, 9);
        assertThat(messages)
                .extracting(each -> read(each.bodyQueue(), each.body()))
                .containsExactly("a", "b", "c");
        assertThat(messages)
                .hasSize(3)
                .allSatisfy(each ->
                        assertThat(read(each.errorQueue(), each.errorBody())).isEqualTo("no such customer"));
    }
}
