package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static io.raftqueue.internal.engine.replica.Bodies.zeros;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The entries with which a leader frees disk space and heap by itself. */
@Tag("deterministic")
class LeaderMaintenanceTest {
    private static final int REMINDERS = 10_000;

    private final NodeScenario scenario = new NodeScenario(1);

    /** At one command every few seconds, the disk would fill up while such messages arrive faster. */
    @Test
    void rewritesContinueWhileThereIsGarbage() {
        SimulatedMember node = scenario.leader();
        var reminder = new SendingCommand.OutgoingMessage(zeros(1), 1_000_000, -1);
        for (int sent = 0; sent < REMINDERS; sent += 1_000) {
            scenario.apply(sendCopies("jobs", 1_000, reminder));
        }
        for (int round = 0; round < 10; round++) {
            scenario.apply(new Command.SendAll("jobs", Collections.nCopies(10, zeros(10_000))));
            scenario.apply(new Command.Take("jobs", 10));
        }

        scenario.advance(4);

        long primary = node.core.state().stats("jobs").uid();
        List<StoredMessage> waiting = node.core.state().messages("jobs", Set.of(StoredState.DELAYED), 0, REMINDERS);
        assertThat(waiting).hasSize(REMINDERS).noneMatch(message -> message.bodyQueue() == primary);
    }

    @Test
    void oneRewriteCleansManyQueues() {
        SimulatedMember node = scenario.leader();
        var reminder = new SendingCommand.OutgoingMessage(zeros(1), 1_000_000, -1);
        List<CompletableFuture<Result>> calls = new ArrayList<>();
        for (int queue = 0; queue < 600; queue++) {
            calls.add(scenario.submit(node, new SendingCommand.SendEach("q" + queue, List.of(reminder)), 20));
            calls.add(scenario.submit(node, new Command.Send("q" + queue, zeros(500)), 20));
            calls.add(scenario.submit(node, new Command.Take("q" + queue, 1), 20));
        }
        calls.forEach(scenario::awaitResult);

        scenario.advance(3);

        assertThat(node.core.state().findPinningBodies(node.core.log.options().segmentBytes(), 1))
                .isEmpty();
    }

    /** Sends that are rejected for the heap of their keys write no entry, so the keys must be evicted without them. */
    @Test
    void idleClusterEvictsExpiredKeys() {
        applyAccepted(new Command.Configure("q", Map.of(Setting.DEDUPLICATION_WINDOW, 2_000L)));
        for (int from = 0; from < 5_000; from += 1_000) {
            applyAccepted(new SendingCommand.SendEach(
                    "q",
                    IntStream.range(from, from + 1_000)
                            .mapToObj(LeaderMaintenanceTest::keyed)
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

    private void applyAccepted(Command command) {
        assertThat(scenario.apply(command)).isNotInstanceOf(Result.Refused.class);
    }
}
