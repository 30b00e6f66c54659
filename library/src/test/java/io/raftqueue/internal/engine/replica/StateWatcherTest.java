package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what other threads see of the queues while the state is replaced, for example by an installed snapshot. */
@Tag("deterministic")
class StateWatcherTest {
    private static final List<String> QUEUES = List.of("a", "b", "c");

    private final NodeScenario scenario = new NodeScenario(3);
    private final List<Long> depths = new ArrayList<>();

    /** Samples the queue depths on every event, that is, in the middle of the replacement. */
    private final class Reader extends NoOpEvents {
        @Nullable
        StateWatcher stored;

        private void sampleDepths() {
            for (String queue : QUEUES) {
                ReplicatedQueueStats stats = stored == null ? null : stored.of(queue);
                depths.add(stats == null ? 0 : stats.depth());
            }
        }

        @Override
        public void messagesAvailable(String queue) {
            sampleDepths();
        }

        @Override
        public void queuesChanged() {
            sampleDepths();
        }
    }

    @Test
    void nonEmptyQueueNeverAppearsEmpty() {
        SimulatedMember leader = scenario.leader();
        for (String queue : QUEUES) {
            MessageBody body = new MessageBody(new byte[8], "application/octet-stream", Map.of(), 0, null);
            scenario.apply(leader, new Command.Send(queue, body), 60);
        }
        Reader reader = new Reader();
        StateWatcher stored =
                new StateWatcher(leader.core.log, reader, leader.core.takes, new SettingsChanges(changes -> {}));
        stored.reset(leader.core.state());
        depths.clear();
        reader.stored = stored;
        stored.reset(leader.core.state());
        assertThat(depths).isNotEmpty().containsOnly(1L);
    }

    @Test
    void fullTargetOfAckAndSendIsReported() {
        List<String> full = new ArrayList<>();
        var stored = new StateWatcher(
                scenario.leader().core.log,
                new NoOpEvents() {
                    @Override
                    public void queueFull(String queue) {
                        full.add(queue);
                    }
                },
                scenario.leader().core.takes,
                new SettingsChanges(changes -> {}));
        QueueState state = new QueueState();
        MessageBody body = new MessageBody(new byte[8], "", Map.of(), 0, null);
        List<Command> commands = new ArrayList<>(List.of(
                new Command.Configure("mails", 1L, null),
                new Command.Send("mails", body),
                new Command.Send("orders", body),
                new DeliveryCommand.Lease("orders", 1, 0, 0, 7)));
        for (int i = 1; i <= 5; i++) {
            Command next = commands.get(i - 1);
            var batch = new CommandBatch(CommandCodec.LEVEL, new UUID(0, 1), 1, i, List.of(next));
            var applied = (BatchResult.Applied) state.apply(i, 0, batch, stored);
            if (applied.results().get(0) instanceof Result.Leased leased) {
                var delivery = new DeliveryCommand.Delivery(leased.firstId(), leased.entry());
                commands.add(new SendingCommand.AckAndSend(
                        "orders",
                        leased.queueUid(),
                        delivery,
                        List.of(new SendingCommand.TargetedSend("mails", body))));
            }
        }
        assertThat(full).containsExactly("mails");
    }
}
