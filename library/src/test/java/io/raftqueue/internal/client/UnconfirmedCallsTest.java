package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What a caller is told when the cluster does not confirm what became of its call, and which calls are still retried. */
@Tag("deterministic")
class UnconfirmedCallsTest extends LaneFixture {
    private static final Command PUT_BACK = new Command.PutBack("q", 1, List.of(new Command.Returned(1, BODY)));

    private static Command nack(DeliveryCommand.NackType type, MessageBody error) {
        return new DeliveryCommand.Nack("q", 1, DELIVERY, type, -1, error);
    }

    private static LaneRequest request(Command command) {
        var call = new CommandCall(command, 0, late -> {}, 1, 0);
        return LaneRequest.of(
                new ManualClock(), new ClusterBinding.Epoch(1, null), new LaneSession(), List.of(call), null);
    }

    static Stream<Arguments> rejections() {
        return Stream.of(
                Arguments.of(SEND, Kind.STORAGE_FULL, true),
                Arguments.of(SEND, Kind.TOO_LARGE, false),
                Arguments.of(PUT_BACK, Kind.OVERLOADED, false),
                Arguments.of(nack(DeliveryCommand.NackType.REJECT, BODY), Kind.STORAGE_FULL, false),
                Arguments.of(nack(DeliveryCommand.NackType.REJECT, BODY), Kind.OVERLOADED, true),
                Arguments.of(nack(DeliveryCommand.NackType.REJECT, null), Kind.STORAGE_FULL, true));
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void rejectionBehindAProxyStandsOnlyIfAnotherCopyIsHarmless(Command command, Kind kind, boolean needsProof) {
        RuntimeException rejection = new ClientFailure(kind, "rejected").exception();
        for (boolean responseWasLost : List.of(false, true)) {
            LaneRequest request = request(command);
            request.exchange.maybeApplied = responseWasLost;
            var rejections = new Rejections(request, rejection);

            rejections.onResolved(List.of());

            boolean inDoubt = needsProof || responseWasLost;
            assertThat(rejections.isInDoubt()).isEqualTo(inDoubt);
            assertThat(rejections.failure(0))
                    .isInstanceOf(inDoubt ? OutcomeUnknownException.class : rejection.getClass());
        }
    }

    /** Such calls have no deadline, so they would block their lane forever. */
    @Test
    void onlyReturnsOfMessagesAreGivenUpWhileTheirCallersWait() {
        Command release = nack(DeliveryCommand.NackType.RELEASE, null);

        assertThat(List.of(SEND, PUT_BACK, release, nack(DeliveryCommand.NackType.REJECT, null)))
                .filteredOn(command -> {
                    LaneRequest request = request(command);
                    request.exchange.isolatedFailures = 3;
                    return request.shouldGiveUp();
                })
                .containsExactly(PUT_BACK, release);
    }

    @Test
    void abandonedRequestThatReachedNoServerIsSafeToRetry() {
        assertThat(request(SEND).abandoned("closed")).isInstanceOf(NoLeaderException.class);
    }

    static Stream<Arguments> commands() {
        return Stream.of(
                Arguments.of(SEND, true),
                Arguments.of(new DeliveryCommand.Ack("q", 1, DELIVERY), true),
                Arguments.of(new Command.Take("q", 1), false),
                Arguments.of(new DeliveryCommand.Lease("q", 1, 0, 0, 7), false),
                Arguments.of(PUT_BACK, false));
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
