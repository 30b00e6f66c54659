package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class LogCleanerTest {
    private static final int REMINDERS = 10_000;

    private final NodeScenario scenario = new NodeScenario(1);

    /** At one command every few seconds, the disk would fill up while such messages arrive faster. */
    @Test
    void rewritesContinueWhileThereIsGarbage() {
        SimulatedMember node = scenario.leader();
        var reminder = new SendingCommand.OutgoingMessage(body(1), 1_000_000, -1);
        for (int sent = 0; sent < REMINDERS; sent += 1_000) {
            apply(node, sendCopies("jobs", 1_000, reminder));
        }
        for (int round = 0; round < 10; round++) {
            apply(node, new Command.SendAll("jobs", Collections.nCopies(10, body(10_000))));
            apply(node, new Command.Take("jobs", 10));
        }

        scenario.advance(4);

        long primary = node.core.state().stats("jobs").uid();
        List<StoredMessage> waiting = node.core.state().messages("jobs", Set.of(StoredState.DELAYED), 0, REMINDERS);
        assertThat(waiting).hasSize(REMINDERS).noneMatch(message -> message.bodyQueue() == primary);
    }

    @Test
    void oneRewriteCleansManyQueues() {
        SimulatedMember node = scenario.leader();
        var reminder = new SendingCommand.OutgoingMessage(body(1), 1_000_000, -1);
        List<CompletableFuture<Result>> calls = new ArrayList<>();
        for (int queue = 0; queue < 600; queue++) {
            calls.add(scenario.submit(node, new SendingCommand.SendEach("q" + queue, List.of(reminder)), 20));
            calls.add(scenario.submit(node, new Command.Send("q" + queue, body(500)), 20));
            calls.add(scenario.submit(node, new Command.Take("q" + queue, 1), 20));
        }
        calls.forEach(scenario::awaitResult);

        scenario.advance(3);

        assertThat(node.core.state().findPinningBodies(node.core.log.options().segmentBytes(), 1))
                .isEmpty();
    }

    private static MessageBody body(int bytes) {
        return new MessageBody(new byte[bytes], "application/octet-stream", Map.of(), 0, null);
    }

    private void apply(SimulatedMember node, Command command) {
        scenario.apply(node, command, 20);
    }
}
