package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.simulation.Threads;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A large message is decoded as a view of its batch. */
@Tag("deterministic")
class LargeMessageTest {
    private static final int SIZE = 1 << 20;

    private final MessageBody message = message();
    private final byte[] batch = CommandCodec.encode(new CommandBatch(
            CommandCodec.LEVEL_1,
            new UUID(1, 1),
            1,
            1,
            List.of(new Command.Send("a", message), new Command.Send("b", message))));

    private static MessageBody message() {
        byte[] payload = new byte[SIZE];
        new Random(1).nextBytes(payload);
        return new MessageBody(payload, "text/plain", Map.of("a", "b"), 5, null);
    }

    @Test
    void viewEqualsTheOriginal() {
        CommandBatch decoded = CommandCodec.decode(batch);
        for (Command command : decoded.commands()) {
            MessageBody view = command.body(0);
            assertThat(view).isEqualTo(message).hasSameHashCodeAs(message);
            assertThat(view.payload()).isEqualTo(message.payload());
            assertThat(view.fingerprint(0, Rules.of(1))).isEqualTo(message.fingerprint(0, Rules.of(1)));
        }
        assertThat(CommandCodec.encode(decoded)).isEqualTo(batch);
    }

    @Test
    void applyingCopiesNoPayload() {
        new QueueState().apply(1, 1, CommandCodec.decode(batch), Changes.NONE); // loads the classes
        var state = new QueueState();

        assertThat(Threads.allocatedBy(() -> state.apply(1, 1, CommandCodec.decode(batch), Changes.NONE)))
                .isLessThan(SIZE / 2);
        assertThat(state.allStats()).extracting(ReplicatedQueueStats::bytes).containsExactly((long) SIZE, (long) SIZE);
    }
}
