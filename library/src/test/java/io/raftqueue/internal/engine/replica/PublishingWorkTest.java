package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member counts the copies of a topic's messages where it limits work or memory, although the log has only one. */
@Tag("deterministic")
class PublishingWorkTest {
    private static final MessageBody TINY = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);

    private final IsolatedCore node = new IsolatedCore();
    private final ReplicaCore core = node.start(new Begin.Join("app1:3001"));

    /** Hands the member these committed batches at once, and lets it take one turn. */
    private void receive(List<List<Command>> batches) {
        List<Entry> entries = new ArrayList<>(List.of(IsolatedCore.configuration(1, true)));
        for (List<Command> commands : batches) {
            var batch = new CommandBatch(IsolatedCore.LEADER, 1, entries.size(), commands);
            entries.add(new Entry(entries.size() + 1L, 1, false, 0, CommandCodec.encode(batch)));
        }
        node.receiveFromLeader(core, new AppendRequest(1, 0, 0, entries.size(), 0, entries));
    }

    @Test
    @Tag("gate")
    void copiesCountTowardsATurnOfTheRaftThreadAndTowardsTheNextSnapshot() {
        List<List<Command>> batches = new ArrayList<>(List.of(List.of(subscribe("t", 100))));
        batches.addAll(Collections.nCopies(22, List.of(new Command.SendAll("t", Collections.nCopies(1_000, TINY)))));
        receive(batches);
        assertThat(core.state().stats("s0").depth()).isBetween(1_000L, 3_000L);
        while (core.hasBacklog()) {
            node.endOfBatch(core);
        }
        node.runDiskTasks();
        assertThat(core.state().stats("s99").depth()).isEqualTo(22_000);
        assertThat(core.log.snapshotIndex()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeHeadersLimitTheTakesFromASubscriber(boolean inOneEntry) {
        Command subscribe = subscribe("t", 2);
        Command publish =
                new Command.SendAll("t", Collections.nCopies(100, TINY.withHeaders(Map.of("h", "x".repeat(60_000)))));
        receive(inOneEntry ? List.of(List.of(subscribe, publish)) : List.of(List.of(subscribe), List.of(publish)));
        assertThat(core.state().stats("s1").depth()).isEqualTo(100);
        assertThat(core.stateWatcher.headerSizes.limit("s1", 1_000, false)).isLessThan(100);
    }
}
