package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One nack gives several messages the same error text, which is stored once and can be read for each of them. */
@Tag("deterministic")
class FailureTextScenariosTest {
    private final NodeScenario scenario = new NodeScenario(3);

    private static MessageBody text(String text) {
        return new MessageBody(text.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), 0, null);
    }

    private Result execute(Command command) {
        return scenario.awaitResult(scenario.submit(scenario.leader(), command, 60));
    }

    private void snapshotAndRestartAll() {
        List<SimulatedMember> all = List.copyOf(scenario.nodes.members);
        for (SimulatedMember member : all) {
            long last = member.core.log.lastIndex();
            member.core.snapshots.take();
            scenario.within(60, () -> member.core.log.snapshotIndex() >= last);
        }
        all.forEach(member -> scenario.nodes.crash(member, true));
        all.forEach(SimulatedMember::start);
        scenario.within(60, () -> scenario.leaderOrNull() != null);
    }

    private String read(long bodyQueue, long body) {
        byte[] stored = scenario.leader().core.log.body(bodyQueue, body);
        assertThat(stored).as("body %d of %d", body, bodyQueue).isNotNull();
        return new String(MessageCodec.decode(stored).payload(), StandardCharsets.UTF_8);
    }

    @Test
    void sharedErrorTextSurvivesClusterRestart() {
        execute(new Command.SendAll(NodeScenario.QUEUE, List.of(text("a"), text("b"), text("c"))));
        Result.Leased leased = (Result.Leased) execute(new DeliveryCommand.Lease(NodeScenario.QUEUE, 3, 0, 60_000, 7));
        List<DeliveryCommand.Delivery> deliveries = LongStream.range(0, 3)
                .mapToObj(i -> new DeliveryCommand.Delivery(leased.firstId() + i, leased.entry()))
                .toList();
        execute(new DeliveryCommand.Nack(
                NodeScenario.QUEUE,
                leased.queueUid(),
                deliveries,
                DeliveryCommand.NackType.RETRY,
                0,
                text("no such customer")));

        snapshotAndRestartAll();

        List<StoredMessage> messages =
                scenario.leader().core.state().messages(NodeScenario.QUEUE, EnumSet.allOf(StoredState.class), 0, 9);
        assertThat(messages)
                .extracting(message -> read(message.bodyQueue(), message.body()))
                .containsExactly("a", "b", "c");
        assertThat(messages)
                .hasSize(3)
                .allSatisfy(message -> assertThat(read(message.errorQueue(), message.errorBody()))
                        .isEqualTo("no such customer"));
    }
}
