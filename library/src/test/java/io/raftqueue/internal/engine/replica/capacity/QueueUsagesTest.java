package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class QueueUsagesTest {
    private static final MessageBody BODY = new MessageBody(new byte[1_000], "", Map.of(), 0, null);

    private QueueState state = new QueueState(10);
    private final QueueUsages usages = new QueueUsages(() -> state);

    private void apply(Command command) {
        applyNext(state, 0, command);
        usages.measure();
    }

    @Test
    void numberOfQueuesIsReportedBeforeItsLimitWithTheCommonestPrefix() {
        IntStream.range(0, 7).forEach(i -> apply(new Command.Send("reply-" + i, BODY)));
        assertThat(usages.shortageOfQueues()).isNull();

        apply(new Command.Send("orders", BODY));

        assertThat(usages.shortageOfQueues().description())
                .isEqualTo("There are 8 of at most 10 queues, and the names of 7 begin with \"reply\"");
    }

    @Test
    void usageFollowsDeletionsAndAReplacedState() {
        apply(new Command.Send("old", BODY));
        byte[] snapshot = state.snapshot();
        long one = usages.diskBytes();
        apply(new Command.SendAll("new", List.of(BODY, BODY)));
        apply(new Command.DeleteQueue("old"));
        assertThat(usages.diskBytes()).isEqualTo(2 * one);

        state = QueueState.restore(snapshot);
        usages.measure();

        assertThat(usages.all()).containsOnlyKeys("old");
        assertThat(usages.diskBytes()).isEqualTo(one).isGreaterThan(1_000);
    }
}
