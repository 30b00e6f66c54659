package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Which requests a client still retries after their callers have gone. */
@Tag("deterministic")
class LaneRequestTest extends LaneFixture {
    static Stream<Arguments> commands() {
        var body = new MessageBody(new byte[1], "", Map.of(), 0, null);
        return Stream.of(
                Arguments.of(new Command.Send("q", body), true),
                Arguments.of(new DeliveryCommand.Ack("q", 1, DELIVERY), true),
                Arguments.of(new Command.Take("q", 1), false),
                Arguments.of(new DeliveryCommand.Lease("q", 1, 0, 0, 7), false),
                Arguments.of(new Command.PutBack("q", 1, List.of(new Command.Returned(1, body))), false));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void requestIsGivenUpOnlyIfItHoldsNoMessages(Command command, boolean givenUp) {
        openSession(lane);
        CommandCall call = call(command, 0);
        LaneRequest request = start(call);
        assertThat(request.shouldGiveUp()).isFalse();

        call.caller.completeExceptionally(new IllegalStateException("the caller has gone"));

        assertThat(request.shouldGiveUp()).isEqualTo(givenUp);
    }
}
