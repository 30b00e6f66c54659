package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static io.raftqueue.internal.engine.replica.Bodies.zeros;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what other threads see and are told of the queues, when entries change the state and when a snapshot replaces it. */
@Tag("deterministic")
class StateWatcherTest {
    private static final List<String> QUEUES = List.of("a", "b", "c");
    private static final MessageBody TINY = new MessageBody(new byte[1], "", Map.of(), 0, null);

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
            scenario.apply(new Command.Send(queue, zeros(8)));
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

    @Test
    void changesOfTheQueuesAreReportedButMessagesAreNot() {
        SimulatedMember leader = scenario.leader();
        Predicate<Command> isReported = command -> {
            leader.queueChanges = 0;
            scenario.apply(command);
            return leader.queueChanges > 0;
        };

        assertThat(isReported)
                .accepts(new Command.Send("s0", TINY), new Command.Send("t", TINY))
                .rejects(new Command.Send("t", TINY))
                .accepts(subscribe("t", 1))
                .accepts(new Command.Configure("s0", Map.of(Setting.KEEP_OUTCOMES, 60_000L)))
                .accepts(new Command.Send("other", TINY), new Command.DeleteQueue("other"));
    }

    @Test
    void snapshotWakesConsumersAndBringsTheSecretOfReceipts() {
        SimulatedMember lagging = scenario.followers().get(0);
        List<String> arrivals = new ArrayList<>();
        lagging.arrivals = arrivals::add;

        skipBySnapshot(
                lagging, new Command.SendAll("a", List.of(TINY, TINY)), new DeliveryCommand.Lease("a", 1, 0, 0, 7));

        assertThat(arrivals).contains("a");
        assertThat(lagging.queueChanges).isPositive();
        assertThat(scenario.nodes.members)
                .map(member -> member.core.stateWatcher.secret())
                .containsOnly(7L);
    }

    @Test
    void messageWhoseTakeASnapshotHasSkippedMayBePutBack() {
        SimulatedMember lagging = scenario.followers().get(0);
        lagging.core.takes.enable();

        skipBySnapshot(lagging, new Command.Send("a", TINY), new ClientCommand(1, 1, 0, new Command.Take("a", 1)));

        assertThat(lagging.core.takes.isForged(lagging.core.stateWatcher.of("a").uid(), 1, TINY))
                .isFalse();
    }

    @Test
    void takesFromASnapshotAreLimitedBecauseItsHeadersAreUnknown() {
        SimulatedMember lagging = scenario.followers().get(0);

        skipBySnapshot(lagging, largeBacklog());

        assertThat(limitsTakes(lagging.core)).isTrue();
        assertThat(limitsTakes(scenario.leader().core)).isFalse();
    }

    @Test
    void takesAreLimitedAfterADeadLetterHasReturnedToTheHead() {
        scenario.apply(largeBacklog());
        scenario.apply(rejectionOf("a", (Result.Leased) scenario.apply(new DeliveryCommand.Lease("a", 1, 0, 0, 7))));
        assertThat(limitsTakes(scenario.leader().core)).isFalse();

        scenario.apply(new DeliveryCommand.Requeue("a", 1, 1));

        assertThat(limitsTakes(scenario.leader().core)).isTrue();
    }

    @Test
    void takesAreLimitedAtALevelThatOnlyEstimatesTheSizesOfLeasedMessages() {
        var node = new IsolatedCore();
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        List<Command> commands = List.of(new Command.Send("a", TINY), new DeliveryCommand.Lease("a", 1, 0, 0, 7));
        byte[] batch = CommandCodec.encode(new CommandBatch(CommandCodec.LEVEL_8, IsolatedCore.LEADER, 1, 1, commands));

        node.receiveCommitted(core, IsolatedCore.configuration(1, true), new Entry(2, 1, false, 0, batch));

        assertThat(limitsTakes(core)).isTrue();
    }

    /** Returns a send of more messages than one take may fetch if all had the largest headers. */
    private static Command largeBacklog() {
        long fitting = MemoryLimits.ofThisProcess().heap() / 16 / MessageBody.MAX_METADATA_LENGTH;
        return new Command.SendAll("a", Collections.nCopies((int) fitting + 100, TINY));
    }

    private static boolean limitsTakes(ReplicaCore core) {
        return core.stateWatcher.headerSizes.limit("a", Integer.MAX_VALUE, false) < Integer.MAX_VALUE;
    }

    /** Applies the commands in such a way that the member learns of them only from a snapshot. */
    private void skipBySnapshot(SimulatedMember lagging, Command... commands) {
        scenario.nodes.isolate(lagging);
        List.of(commands).forEach(scenario::apply);
        SimulatedMember leader = scenario.leader();
        long index = leader.core.log.lastIndex();
        scenario.sendInTurn(leader, 4, 5_000, 5);
        scenario.take(NodeScenario.QUEUE, 4);
        scenario.compact(leader, index);
        scenario.nodes.network.heal();
        scenario.within(30, () -> lagging.core.state().appliedIndex() >= index);
    }
}
