package io.raftqueue.internal.model.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Commands round-trip, and the sizes that batching relies on are correct. */
@Tag("deterministic")
class CommandCodecTest {
    private static final UUID NODE = new UUID(1, 2);
    private static final List<DeliveryCommand.Delivery> TWO =
            List.of(new DeliveryCommand.Delivery(1, 1), new DeliveryCommand.Delivery(2, 1));
    private static final DeliveryCommand.Ack ACK = new DeliveryCommand.Ack("q", 1, TWO);
    private static final List<MessageBody> RESULT = List.of(new MessageBody(new byte[1], "", Map.of(), 0, null));
    private static final Subscriber SUBSCRIBER = Subscriptions.subscriber("s", false);

    /** Large commands keep their messages encoded, both when encoding and when decoding. */
    @Test
    void encodedAndDecodedMessagesAreEquivalent() {
        var plain = new EncodedMessages.Collector();
        var keyed = new EncodedMessages.Collector();
        List<SendingCommand.OutgoingMessage> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            plain.add(new SendingCommand.OutgoingMessage(message("p" + i), -1, -1));
            all.add(new SendingCommand.OutgoingMessage(rich("r" + i), i % 2 == 0 ? -1 : i, 1_000));
            keyed.add(all.get(i));
        }
        CommandBatch bytes = batch(new Command.Take("q", 1), plain.toCommand("q", null), keyed.toCommand("r", null));
        CommandBatch objects = batch(
                new Command.Take("q", 1),
                new Command.SendAll(
                        "q",
                        IntStream.range(0, 100).mapToObj(i -> message("p" + i)).toList()),
                new SendingCommand.SendEach("r", all));

        assertThat(bytes).isEqualTo(objects);
        assertThat(CommandCodec.encode(bytes)).isEqualTo(CommandCodec.encode(objects));
        assertThat(CommandCodec.size(bytes)).isEqualTo(CommandCodec.size(objects));
        assertThat(CommandCodec.decode(CommandCodec.encode(bytes))).isEqualTo(objects);
    }

    @Test
    void messageCanBeReadBySlot() {
        byte[] bytes = CommandCodec.encode(batch(
                new Command.Send("q", message("a")),
                new Command.Take("q", 1),
                new Command.SendAll("r", List.of(message("b"), rich("c"))),
                new Command.Send("q", message("d"))));

        assertThat(EncodedBatches.messageCount(bytes)).isEqualTo(4);
        assertThat(MessageCodec.decode(EncodedBatches.message(bytes, 0))).isEqualTo(message("a"));
        assertThat(MessageCodec.decode(EncodedBatches.message(bytes, 1))).isEqualTo(message("b"));
        assertThat(MessageCodec.decode(EncodedBatches.message(bytes, 2))).isEqualTo(rich("c"));
        assertThat(MessageCodec.decode(EncodedBatches.message(bytes, 3))).isEqualTo(message("d"));
        assertThatThrownBy(() -> MessageCodec.decode(EncodedBatches.message(bytes, 4)))
                .isInstanceOf(MalformedBytesException.class)
                .hasMessageContaining("no slot 4 among 4 messages");
    }

    @Test
    void theSizeIsKnownBeforeEncoding() {
        String longest = "n".repeat(Name.MAX_LENGTH);
        CommandBatch batch = batch(
                new Command.Send(longest, rich("ä€😀")),
                new Command.Send(longest, message("x".repeat(200))),
                new Command.SendAll("r", List.of(message("b"))),
                new Command.Take("r", 1_000_000),
                new Command.Configure("r", 1, 1L << 40));

        int size = CommandCodec.encode(batch).length;

        assertThat(batch.commands().stream().mapToInt(CommandCodec::encodedSize).sum())
                .isBetween(size - CommandCodec.MAX_BATCH_OVERHEAD, size + longest.length());
    }

    @Test
    void messageEncodingIsTheSameAloneAndInABatch() {
        byte[] alone = MessageCodec.encode(rich("payload"));
        byte[] batch = CommandCodec.encode(batch(new Command.Send("q", rich("payload"))));

        assertThat(MessageCodec.decode(alone)).isEqualTo(rich("payload"));
        assertThat(alone).hasSize(MessageCodec.encodedSize(rich("payload")));
        assertThat(batch).endsWith(alone);
    }

    @Test
    void smallMessageHasAtMostSixteenBytesOfOverhead() {
        Command send = new Command.Send("default", message("x".repeat(100)));
        int one = CommandCodec.encode(batch(send)).length;
        int two = CommandCodec.encode(batch(send, send)).length;

        assertThat(two - one).isLessThanOrEqualTo(100 + 16);
    }

    @Test
    void oversizedBatchIsRejected() {
        MessageBody big = new MessageBody(new byte[33 << 20], "application/octet-stream", Map.of(), 0, null);

        assertThatThrownBy(() -> CommandCodec.encode(batch(new Command.SendAll("q", List.of(big, big)))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("over the limit of 67108864");
    }

    @Test
    void invalidCommandsCannotBeConstructed() {
        assertThatThrownBy(() -> new Command.Take("q", 0)).hasMessageContaining("asks for 0 messages");
        assertThatThrownBy(() -> new Command.SendAll("q", List.of())).hasMessageContaining("no message");
        assertThatThrownBy(() -> new Command.Configure("q", -1, 0)).hasMessageContaining("must be from 0 to");
        assertThatThrownBy(() -> new CommandBatch(NODE, 1, 0, List.of(new Command.Purge("q"))))
                .hasMessageContaining("serial 0");
        assertThatThrownBy(() -> new MessageBody(new byte[0], "text/plain", Map.of("a", "\ud83d"), 0, null))
                .hasMessageContaining("unpaired surrogate");
    }

    /** Otherwise every member would create the queue and then be unable to read its own snapshots. */
    @Test
    void invalidQueueNameIsRejectedOnSubmitAndDecode() {
        var delivery = new DeliveryCommand.Delivery(1, 1);
        List<Command> invalid = List.of(
                new Command.Purge("a b"),
                new SendingCommand.AckAndSend(
                        "q", 1, delivery, List.of(new SendingCommand.TargetedSend("a b", message("x")))));
        for (Command command : invalid) {
            assertThatThrownBy(command::checkNames).hasMessageContaining("queue name \"a b\"");
            assertThatThrownBy(() -> CommandCodec.decode(CommandCodec.encode(batch(command))))
                    .isInstanceOf(MalformedBytesException.class);
        }
    }

    private static CommandBatch batch(Command... commands) {
        return new CommandBatch(NODE, 3, 4, List.of(commands));
    }

    static MessageBody message(String text) {
        return new MessageBody(
                text.getBytes(StandardCharsets.UTF_8), "application/json", Map.of(), 1_700_000_000_000L, null);
    }

    static MessageBody rich(String text) {
        return new MessageBody(
                text.getBytes(StandardCharsets.UTF_8),
                "image/png; größe=1",
                Map.of("trace", "😀 \u0000 ünï", "a", ""),
                -5,
                "key-1");
    }

    static Stream<Named<Supplier<Command>>> invalidCommands() {
        return Stream.of(
                Named.of("purge without a tenant", () -> new PurgeTenant("q", "", 1, 1)),
                Named.of("purge below a negative id", () -> new PurgeTenant("q", "a", -1, 1)),
                Named.of("empty step", () -> new PurgeTenant("q", "a", 1, 0)),
                Named.of("long step", () -> new PurgeTenant("q", "a", 1, PurgeTenant.MAX_MESSAGES + 1)),
                Named.of("no subscriber", () -> Subscriptions.subscribe("t", 0)),
                Named.of("too many subscribers", () -> Subscriptions.subscribe("t", Subscriber.MAX_SUBSCRIBERS + 1)),
                Named.of("cycle", () -> Subscriptions.subscribe("s", SUBSCRIBER)),
                Named.of("repeated subscriber", () -> Subscriptions.subscribe("t", SUBSCRIBER, SUBSCRIBER)),
                Named.of("no heap for outcomes", () -> new LimitOutcomes("q", 0)),
                Named.of("no position", () -> new AckWithResults(ACK, List.of(), List.of())),
                Named.of("repeated position", () -> new AckWithResults(ACK, List.of(1, 1), List.of())),
                Named.of("position without a delivery", () -> new AckWithResults(ACK, List.of(2), RESULT)),
                Named.of("position without a result", () -> new AckWithResults(ACK, List.of(0, 1), RESULT)),
                Named.of("result without processing", () -> new AckWithResults(ACK, List.of(0), RESULT, true)),
                Named.of(
                        "result of an extension",
                        () -> new AckWithResults(
                                new DeliveryCommand.SettleAnyDelivery("q", 1, TWO, 5), List.of(0), RESULT)));
    }

    /** What the rules for tenants, topics and outcomes assume about their commands. */
    @ParameterizedTest
    @MethodSource("invalidCommands")
    void invalidCommandCannotBeCreated(Supplier<Command> command) {
        assertThatThrownBy(command::get).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void droppingTheResultsKeepsTheRestOfAnAck() {
        assertThat(AckWithResults.withoutResults(
                        new ClientCommand(1, 2, 3, new AckWithResults(ACK, List.of(1), RESULT))))
                .isEqualTo(new ClientCommand(1, 2, 3, new AckWithResults(ACK, List.of(1), List.of())));
        assertThat(AckWithResults.withoutResults(AckWithResults.ofUnprocessed(ACK)))
                .isEqualTo(AckWithResults.ofUnprocessed(ACK));
    }
}
