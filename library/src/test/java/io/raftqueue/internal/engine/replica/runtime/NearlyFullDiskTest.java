package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeFigure;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeStatus;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.node.TestTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** While the disk is nearly full, every command that sends is rejected and all others still work. */
class NearlyFullDiskTest {
    private static final long DEADLINE = Duration.ofSeconds(20).toNanos();

    @Test
    void allSendsAreRejected(@TempDir Path directory) {
        assumeThat(directory.toFile().getUsableSpace())
                .as("an empty disk is never nearly full")
                .isLessThan(directory.toFile().getTotalSpace() / 100 * 98);
        List<String> problems = new CopyOnWriteArrayList<>();
        var options = new NodeOptions(
                "node01",
                directory,
                new NodeOptions.Begin.Standalone(),
                ReplicasFixture.freeAddresses(1).get(0),
                null,
                "",
                Duration.ofSeconds(20),
                1_000,
                4_000,
                Long.MAX_VALUE,
                true,
                false,
                List.of(new NodeListener() {
                    @Override
                    public void diskTrouble(String description) {
                        problems.add(description);
                    }
                }));
        var body = new MessageBody(new byte[9], "text/plain", Map.of(), 1, null);
        var delivery = new DeliveryCommand.Delivery(1, 1);
        List<Command> sends = List.of(
                new Command.Send("q", body),
                new Command.SendAll("q", List.of(body)),
                new SendingCommand.SendEach("q", List.of(new SendingCommand.OutgoingMessage(body, -1, -1))),
                new SendingCommand.AckAndSend("q", 1, delivery, List.of(new SendingCommand.TargetedSend("q", body))));
        try (Replica replica = Replica.start(
                options,
                new TransportChoice(TestTransport.SELECTED, null),
                Timing.DEFAULT,
                HeapBudget.ofThisProcess(),
                0)) {
            assertThat(replica.submit(new Command.Purge("q"), System.nanoTime() + DEADLINE))
                    .succeedsWithin(Duration.ofSeconds(20));
            await().until(() -> replica.formatLevel() == CommandCodec.LEVEL);
            assertThat(sends)
                    .allSatisfy(send -> assertThat(replica.submit(send, System.nanoTime() + DEADLINE))
                            .failsWithin(Duration.ofSeconds(20))
                            .withThrowableThat()
                            .withCauseInstanceOf(StorageFullException.class)
                            .withMessageContaining("not stored: nearly full disks: node01."));
            await().untilAsserted(() -> assertThat(problems)
                    .singleElement()
                    .asString()
                    .contains("while the leader or a majority has too little"));
            NodeStatus status = replica.status();
            assertThat(status.ready()).as("receives still work").isTrue();
            assertThat(status.sendsRefused()).isEqualTo("nearly full disks: node01");
            assertThat(status.figures()).containsEntry(NodeFigure.SENDS_REFUSED.key(), 1.0);
        }
    }
}
