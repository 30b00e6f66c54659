package io.raftqueue.internal.model.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What the rules for tenants, topics and outcomes assume about their commands. */
@Tag("deterministic")
class CommandArgumentsTest {
    private static final List<DeliveryCommand.Delivery> TWO =
            List.of(new DeliveryCommand.Delivery(1, 1), new DeliveryCommand.Delivery(2, 1));
    private static final DeliveryCommand.Ack ACK = new DeliveryCommand.Ack("q", 1, TWO);
    private static final List<MessageBody> RESULT = List.of(new MessageBody(new byte[1], "", Map.of(), 0, null));
    private static final Subscriber SUBSCRIBER = Subscriptions.subscriber("s", false);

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
