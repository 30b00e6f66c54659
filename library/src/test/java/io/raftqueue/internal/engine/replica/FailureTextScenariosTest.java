package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One nack gives several messages the same error text, which is stored once and can be read for each of them. */
@Tag("deterministic")
class FailureTextScenariosTest {
    private final NodeScenario scenario = new NodeScenario(3);

    private void snapshotAndRestartAll() {
        for (SimulatedMember member : scenario.nodes.members) {
            long last = member.core.log.lastIndex();
            member.core.snapshots.take();
            scenario.within(60, () -> member.core.log.snapshotIndex() >= last);
        }
        scenario.restartAllAfterPowerCut();
    }

    private String read(long bodyQueue, long body) {
        byte[] stored = scenario.leader().core.log.body(bodyQueue, body);
        assertThat(stored).as("body %d of %d", body, bodyQueue).isNotNull();
        return new String(MessageCodec.decode(stored).payload(), StandardCharsets.UTF_8);
    }

    @Test
    void sharedErrorTextSurvivesClusterRestart() {
        scenario.apply(new Command.SendAll(NodeScenario.QUEUE, List.of(body("a"), body("b"), body("c"))));
        Result.Leased leased =
                (Result.Leased) scenario.apply(new DeliveryCommand.Lease(NodeScenario.QUEUE, 3, 0, 60_000, 7));
        scenario.apply(nackOf(NodeScenario.QUEUE, leased, NackType.RETRY, 0, body("no such customer")));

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
