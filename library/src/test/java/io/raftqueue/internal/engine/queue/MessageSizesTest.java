package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.simulation.Threads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backlog keeps only totals, and still no limit is exceeded when its few large messages come back together. */
@Tag("deterministic")
class MessageSizesTest {
    private static final int MEBI = 1 << 20;
    private static final int EVERY = 40;
    private static final int LARGE_MESSAGES = 100;
    private static final int FETCH_BYTES = 4 << 20;

    private final StateWithLog node = new StateWithLog();

    private void sendMixed(int largeBytes) {
        MessageBody small = body("small", 100);
        MessageBody large = body("large", largeBytes);
        node.send("q", EVERY * LARGE_MESSAGES, number -> outgoing((number + 1) % EVERY == 0 ? large : small));
    }

    private List<Delivery> lease(long maxBytes) {
        return deliveries(node.apply(new DeliveryCommand.Lease("q", 1_000, maxBytes, 0, 7, null, true, 0)));
    }

    private void rejectLargeAndAckOthers() {
        List<Delivery> large = new ArrayList<>();
        for (List<Delivery> leased = lease(0); !leased.isEmpty(); leased = lease(0)) {
            leased.stream().filter(each -> each.id() % EVERY == 0).forEach(large::add);
            node.ack("q", leased.stream().filter(each -> each.id() % EVERY != 0).toList());
        }
        node.reject("q", large, null);
    }

    private void requeueAll() {
        node.apply(new DeliveryCommand.Requeue("q", 0, LARGE_MESSAGES));
        node.restart();
    }

    @ParameterizedTest
    @CsvSource({"800000, true", "800000, false", "5000, true", "5000, false"})
    void aFetchOfRequeuedMessagesStaysWithinItsBytes(int largeBytes, boolean takes) {
        sendMixed(largeBytes);
        rejectLargeAndAckOthers();
        requeueAll();

        for (int left = LARGE_MESSAGES; left > 0; left -= 5) {
            int fetched = takes
                    ? node.take("q", 5L * largeBytes)
                    : lease(5L * largeBytes).size();
            assertThat(fetched).isEqualTo(5);
        }
    }

    @Test
    void largeMessagesKeepTheirSizes() {
        sendMixed(800_000);
        node.restart();
        rejectLargeAndAckOthers();
        requeueAll();

        assertThat(node.state.stats("q").bytes()).isEqualTo(800_000L * LARGE_MESSAGES);
    }

    @Test
    void smallMessagesDoNotCountAsTheLargeOnesBetweenThem() {
        sendMixed(800_000);

        assertThat(lease(FETCH_BYTES)).hasSize(6 * EVERY - 1);
    }

    @Test
    void aBacklogOfOnlyLargeMessagesHasABoundedSnapshot() {
        var backlog = new Command.SendAll("q", Collections.nCopies(1_000, body("large", 20_000)));
        for (int i = 0; i < 40; i++) {
            node.apply(backlog);
            assertThat(node.state.snapshot()).hasSizeLessThan(100_000);
        }
        node.restart();

        assertThat(node.take("q", 100_000)).isEqualTo(5);
    }

    @Test
    void onlyAFewMessagesWithTheEstimatesOfLevel8AreTakenAtOnce() {
        node.level = CommandCodec.LEVEL_8;
        sendMixed(800_000);
        rejectLargeAndAckOthers();
        node.level = CommandCodec.LEVEL_9;
        requeueAll();

        int left = LARGE_MESSAGES;
        while (left > 0) {
            int taken = node.take("q", FETCH_BYTES);
            assertThat(taken).isBetween(1, FETCH_BYTES / 800_000);
            left -= taken;
        }
        sendMixed(100);
        assertThat(node.take("q", FETCH_BYTES)).isEqualTo(1_000);
    }

    @Test
    void aDeadLetterQueueDoesNotOverflowByAnEstimate() {
        node.setDeadLetterQueue("q", "dead");
        node.set("dead", Setting.MAX_BYTES, 4_999);
        sendMixed(5_000);
        rejectLargeAndAckOthers();

        for (int round = 0; node.state.findMovableDeadLetters("", 100) != null; round++) {
            assertThat(round).as("moves that write bodies in vain").isLessThan(10);
            node.apply(node.nextMove(100));
        }

        assertThat(node.messages("dead")).isEmpty();
    }

    private static MessageBody largeMessage() {
        byte[] payload = new byte[MEBI];
        new Random(1).nextBytes(payload);
        return new MessageBody(payload, "text/plain", Map.of("a", "b"), 5, null);
    }

    private static byte[] sentToTwoQueues(MessageBody message) {
        List<Command> sends = List.of(new Command.Send("a", message), new Command.Send("b", message));
        return CommandCodec.encode(new CommandBatch(CommandCodec.LEVEL_1, new UUID(1, 1), 1, 1, sends));
    }

    /** A large message is not copied, but decoded as a view of its batch. */
    @Test
    void viewEqualsTheOriginal() {
        MessageBody message = largeMessage();
        byte[] batch = sentToTwoQueues(message);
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
        byte[] batch = sentToTwoQueues(largeMessage());
        new QueueState().apply(1, 1, CommandCodec.decode(batch), Changes.NONE); // loads the classes
        var state = new QueueState();

        assertThat(Threads.allocatedBy(() -> state.apply(1, 1, CommandCodec.decode(batch), Changes.NONE)))
                .isLessThan(MEBI / 2);
        assertThat(state.allStats()).extracting(ReplicatedQueueStats::bytes).containsExactly((long) MEBI, (long) MEBI);
    }
}
