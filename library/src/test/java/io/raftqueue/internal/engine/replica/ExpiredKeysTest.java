package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sends that are rejected for the heap of their keys write no entry, so the keys must be evicted without them. */
@Tag("deterministic")
class ExpiredKeysTest {
    private final NodeScenario scenario = new NodeScenario(1);

    @Test
    void idleClusterEvictsExpiredKeys() {
        apply(new Command.Configure("q", Map.of(Setting.DEDUPLICATION_WINDOW, 2_000L)));
        for (int from = 0; from < 5_000; from += 1_000) {
            apply(new SendingCommand.SendEach(
                    "q",
                    IntStream.range(from, from + 1_000)
                            .mapToObj(ExpiredKeysTest::keyed)
                            .toList()));
        }
        long full = heapBytes();

        scenario.advance(4);

        assertThat(heapBytes()).isLessThan(full / 3);
        long index = scenario.leader().core.state().appliedIndex();
        scenario.advance(2);
        assertThat(scenario.leader().core.state().appliedIndex()).isEqualTo(index);
    }

    private long heapBytes() {
        return scenario.leader().core.state().heapUsage().ofQueues();
    }

    private static OutgoingMessage keyed(int number) {
        return new OutgoingMessage(new MessageBody(new byte[1], "text/plain", Map.of(), 0, "k" + number), -1, -1);
    }

    private void apply(Command command) {
        assertThat(scenario.apply(command)).isNotInstanceOf(Result.Refused.class);
    }
}
