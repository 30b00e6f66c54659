package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.client.http.ConnectionPool.Failures;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.Protocol;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When a lane sends, what it packs into a request, and how it numbers and resolves its calls. If the cluster does not
 * confirm what became of a call: what its caller is told, and whether it is still retried.
 */
@Tag("deterministic")
class LaneTest extends LaneFixture {
    private static final int FULL = 128 << 10;
    private static final int POSITIONS = ClientCommand.MAX_COMMANDS_PER_REQUEST;
    private static final Command PUT_BACK = new Command.PutBack("q", 1, List.of(new Command.Returned(1, BODY)));

    @BeforeEach
    void open() {
        openSession(lane);
    }

    private long delay() {
        return lane.nanosUntilReady(order, false, now);
    }

    private void expireSession() {
        lane.session.update(lane.session.id(), LaneSession.State.EXPIRED);
    }

    private void replaceCluster() {
        servers.binding.onServed(0, new UUID(0, 1));
        var address = new InetSocketAddress(0);
        servers.binding.onRejected(0, address, new UUID(0, 2), List.of(new Failures(List.of(address), 0, 0)));
    }

    private void useOldestProtocol() {
        servers.negotiation().onRejected(Protocol.of(2));
    }

    private boolean addWakes(CommandCall call) {
        lane.add(call);
        return lane.isAffectedBy(call);
    }

    private CommandCall blocked() {
        CommandCall call = send("q");
        call.dependencies = new long[] {0, 1, 0, 0};
        return call;
    }

    private CommandCall[] sends(int count) {
        return Stream.generate(() -> send("q")).limit(count).toArray(CommandCall[]::new);
    }

    private static ClientRequest.Apply apply(LaneRequest request) {
        return (ClientRequest.Apply) request.toClientRequest();
    }

    @Test
    void queuedCallsShareARequestAndTheNextHasANewNumber() {
        assertThat(delay()).isEqualTo(Lane.NEVER);
        CommandCall[] calls = sends(2);
        LaneRequest first = start(calls);
        assertThat(first.calls).containsExactly(calls);
        assertThat(first.calls).map(call -> call.position).containsExactly(0, 1);
        assertThat(lane.isIdle()).isFalse();
        assertThat(lane.resolved()).isZero();

        lane.resolve(first, false);
        assertThat(lane.resolved()).as("before the callers are completed").isEqualTo(2);
        lane.end(first, 0, 0, now);
        assertThat(lane.isIdle()).isTrue();
        LaneRequest second = start(send("q"));
        assertThat(second.session).isEqualTo(first.session);
        assertThat(second.request).isEqualTo(first.request + 1);
        assertThat(apply(second).firstPosition()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fenceOpensANewSession(boolean replaced) {
        long old = lane.session.id();
        if (replaced) {
            replaceCluster();
        } else {
            expireSession();
        }
        LaneRequest fence = start(ack("q"));

        assertThat(fence.session).isNotEqualTo(old);
        assertThat(fence.toClientRequest())
                .isEqualTo(new ClientRequest.Fence(fence.session, 1, ClientRole.RECEIVE, "q"));
        lane.session.update(old, LaneSession.State.OPEN);
        assertThat(lane.session.isOpen(fence.epoch)).isFalse();
        lane.session.update(fence.session, LaneSession.State.OPEN);
        lane.add(send("q", FULL));
        assertThat(delay()).as("behind a fence").isEqualTo(Lane.NEVER);
    }

    @Test
    void lateResponseDoesNotReopenAnExpiredSession() {
        expireSession();
        lane.session.update(lane.session.id(), LaneSession.State.OPEN);
        assertThat(start(send("q")).fenceFor).isNotNull();
    }

    @Test
    void requestEndsAtTheSizeLimit() {
        assertThat(start(send("q", FULL - 100), send("q"), send("q")).calls).hasSize(2);
        assertThat(lane.load()).isEqualTo(FULL + 100);
    }

    @Test
    void callAboveTheSizeLimitIsSentAlone() {
        assertThat(start(send("q", FULL + 1), send("q")).calls).hasSize(1);
    }

    @Test
    void requestEndsAtTheLimitOfItsResponse() {
        assertThat(start(take("q", CommandChecks.MAX_FETCH_BYTES - 1), take("q", 1), take("q", 1)).calls)
                .hasSize(2);
    }

    @Test
    void requestNumberEndsAtTheLastPosition() {
        servers.roundTrips.add(100 * MILLISECOND);
        lane.size.onResponse(1 << 20, 0);
        assertThat(start(sends(POSITIONS + 1)).calls).hasSize(POSITIONS);
        assertThat(delay()).isEqualTo(Lane.NEVER);
    }

    @Test
    void callThatWaitsForAnotherLaneHoldsThoseBehindIt() {
        CommandCall blocked = blocked();
        LaneRequest first = start(send("q"), blocked, send("q"));
        assertThat(first.calls).hasSize(1);
        finish(lane, first);
        assertThat(delay()).isEqualTo(Lane.NEVER);

        blocked.caller.cancel(false);
        assertThat((Object) lane.pollDone(order))
                .as("later calls inherit its dependency")
                .isNull();
        assertThat(lane.removeLike(blocked.command, order)).isEmpty();
        assertThat(lane.resolved()).isEqualTo(1);
    }

    @Test
    void cancelledCallIsResolvedWithoutBeingSent() {
        CommandCall cancelled = send("q");
        cancelled.caller.cancel(false);

        assertThat(start(cancelled, send("q"))).isNull();
        assertThat((Object) lane.pollDone(order)).isSameAs(cancelled);
        assertThat((Object) lane.pollDone(order)).isNull();
        assertThat(lane.resolved()).isEqualTo(1);
        assertThat(lane.load()).isEqualTo(100);
    }

    @Test
    void cancelledCallDoesNotResolveTheRequestBeforeIt() {
        LaneRequest first = start(send("q"));
        CommandCall cancelled = send("q");
        cancelled.caller.cancel(false);
        lane.add(cancelled);

        assertThat((Object) lane.pollDone(order)).isSameAs(cancelled);
        assertThat(lane.resolved()).isZero();
        finish(lane, first);
        assertThat(lane.resolved()).isEqualTo(2);
    }

    @Test
    void twoFullRequestsOverlapNearby() {
        LaneRequest first = start(sends(2));
        lane.add(send("q", FULL - 100));
        assertThat(delay()).isEqualTo(Lane.NEVER);
        lane.add(send("q"));
        assertThat(delay()).isZero();

        LaneRequest second = start(send("q", FULL));
        assertThat(second.request).isEqualTo(first.request);
        assertThat(apply(second).firstPosition()).isEqualTo(2);
        assertThat(apply(second).after()).isEqualTo(2);
        assertThat(delay()).isEqualTo(Lane.NEVER);
        second.exchange.attempts++;
        assertThat(apply(second).after())
                .as("a retry follows the end of its predecessor")
                .isZero();
    }

    @ParameterizedTest
    @CsvSource({"3, true, 1", "4, true, 3", "1, false, 3"})
    void smallRequestsAreSpreadOverTheRoundTrip(int callsInFlight, boolean sends, int millis) {
        servers.roundTrips.add(6 * MILLISECOND);
        start(sends(callsInFlight));
        lane.add(sends ? send("q") : ack("q"));

        assertThat(delay()).isEqualTo(millis * MILLISECOND);
    }

    @ParameterizedTest
    @ValueSource(strings = {"failure", "failover", "expired session", "new cluster", "oldest protocol", "suspension"})
    void nothingIsPipelinedAfter(String event) {
        LaneRequest first = start(send("q"), send("q", FULL));
        assertThat(delay()).isZero();

        switch (event) {
            case "failure" -> lane.onAttemptFailed();
            case "failover" -> first.exchange.server = 1;
            case "expired session" -> expireSession();
            case "new cluster" -> replaceCluster();
            case "oldest protocol" -> useOldestProtocol();
            default -> servers.roundTrips.suspendPipelining(now);
        }

        assertThat(delay()).isEqualTo(Lane.NEVER);
    }

    @Test
    void pipelinedRequestStaysWithTheServerAndClusterOfItsPredecessor() {
        start(send("q")).exchange.server = 1;
        assertThat(start(send("q")).exchange.server).isEqualTo(1);
        replaceCluster();
        assertThat(start(send("q"))).isNull();
    }

    @Test
    void failureLastsUntilAllRequestsHaveEnded() {
        LaneRequest first = start(send("q"));
        LaneRequest second = start(send("q"));
        lane.onAttemptFailed();

        finish(lane, first);
        assertThat(lane.isFailing()).isTrue();
        finish(lane, second);
        assertThat(lane.isFailing()).isFalse();
    }

    @Test
    void rolledBackCallsKeepTheirOrderAndNumbers() {
        CommandCall[] calls = sends(3);
        LaneRequest first = start(calls[0], calls[1]);
        LaneRequest second = start(calls[2]);
        lane.onAttemptFailed();

        lane.rollBack(false, now);

        assertThat(List.of(first.stage, second.stage)).containsOnly(LaneRequest.Stage.ROLLED_BACK);
        assertThat(lane.isFailing()).isFalse();
        assertThat(lane.load()).isEqualTo(300);
        assertThat(lane.resolved()).isZero();
        assertThat(delay()).isZero();
        LaneRequest retry = start();
        assertThat(retry.request).isEqualTo(first.request);
        assertThat(retry.calls).containsExactly(calls);
        assertThat(retry.calls).map(call -> call.position).containsExactly(0, 1, 2);
    }

    @Test
    void positionOfACallThatLeftIsNotReused() {
        CommandCall[] calls = sends(4);
        start(calls);
        calls[0].set(OpenCall.Stage.ABORTED);
        calls[2].set(OpenCall.Stage.ABORTED);

        lane.rollBack(false, now);

        assertThat(lane.resolved()).isEqualTo(1);
        LaneRequest retry = start();
        assertThat(retry.calls).containsExactly(calls[1]);
        assertThat(apply(retry).firstPosition()).isEqualTo(1);
        assertThat(start(send("q")).calls).map(call -> call.position).containsExactly(3, 4);
    }

    @Test
    void backoffDoublesUntilARequestEnds() {
        start(send("q"));
        lane.rollBack(true, now);
        assertThat(delay()).isEqualTo(20 * MILLISECOND);
        start();
        lane.rollBack(true, now);
        assertThat(delay()).isEqualTo(40 * MILLISECOND);

        finish(lane, start());
        start(send("q"));
        lane.rollBack(true, now);
        assertThat(delay()).isEqualTo(20 * MILLISECOND);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void abandonedRequestIsUnresolvedUntilAFence(boolean nextIsAbandonedToo) {
        LaneRequest abandoned = start(send("first", FULL));
        LaneRequest next = start(ack("second"));
        lane.resolve(abandoned, true);
        lane.end(abandoned, 0, 0, now);
        assertThat(lane.nanosUntilReady(order, true, now)).isEqualTo(Lane.NEVER);
        lane.resolve(next, nextIsAbandonedToo);
        lane.end(next, 0, 0, now);

        assertThat(lane.needsFence()).isTrue();
        assertThat(lane.resolved()).isZero();
        assertThat(lane.load()).isPositive();
        assertThat(lane.size.limit()).isEqualTo(FULL / 2);
        assertThat(lane.expectsLoneCall()).isFalse();
        assertThat(delay()).as("while no call waits").isEqualTo(Lane.NEVER);
        assertThat(lane.nanosUntilReady(order, true, now)).isZero();

        LaneRequest fence = start();
        assertThat(fence.toClientRequest())
                .isEqualTo(new ClientRequest.Fence(abandoned.session, abandoned.request + 1, ClientRole.SEND, "first"));
        lane.onFenced();
        lane.end(fence, 0, 0, now);
        assertThat(lane.resolved()).isEqualTo(2);
        assertThat(lane.expectsLoneCall()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "100, 2"})
    void laneLingersForTheCallersOfItsLastRequest(int tookMillis, int lingerMillis) {
        lane.end(start(sends(2)), 1, tookMillis * MILLISECOND, now);
        lane.senders = 1;
        assertThat(lane.nanosToLinger(now)).isEqualTo(lingerMillis * MILLISECOND);
        assertThat(lane.expectsLoneCall()).isFalse();

        assertThat(addWakes(send("q"))).isFalse();
        assertThat(addWakes(send("q"))).isFalse();
        assertThat(delay()).isEqualTo(lingerMillis * MILLISECOND);
        assertThat(addWakes(send("q"))).isTrue();
        assertThat(delay()).isZero();
        start();
        assertThat(lane.nanosToLinger(now)).isZero();
    }

    @Test
    void fullRequestDoesNotLinger() {
        lane.end(start(sends(9)), 0, 2 * MILLISECOND, now);

        assertThat(addWakes(send("q"))).as("without a sender").isTrue();
        assertThat(addWakes(send("q", FULL - 100))).isTrue();
        assertThat(delay()).isZero();
        assertThat(addWakes(send("q"))).isFalse();
    }

    @Test
    void lingeringEnds() {
        lane.end(start(sends(2)), 0, 2 * MILLISECOND, now);

        assertThat(lane.nanosToLinger(now + MILLISECOND)).isZero();
        assertThat(lane.expectsLoneCall()).isTrue();
    }

    /** A larger write could block on the socket, and callers hold locks. */
    @ParameterizedTest
    @CsvSource({"4096, true", "4097, false"})
    void callerWritesAtMostFourKibibytes(int bytes, boolean writes) {
        lane.readers.push(new LaneReader(null, 0));
        lane.add(send("q", bytes));

        assertThat(lane.isWritableByCaller(order, now)).isEqualTo(writes);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "no reader",
                "another server",
                "request in flight",
                "two calls",
                "ack",
                "dependency",
                "no session",
                "interrupt"
            })
    void callerDoesNotWriteWith(String obstacle) {
        lane.readers.push(new LaneReader(null, 0));
        servers.roundTrips.add(6 * MILLISECOND);
        CommandCall call = send("q");
        switch (obstacle) {
            case "no reader" -> lane.readers.clear();
            case "another server" -> lane.readers.push(new LaneReader(null, 1));
            case "request in flight" -> start(send("q"));
            case "two calls" -> lane.add(send("q"));
            case "ack" -> call = ack("q");
            case "dependency" -> call = blocked();
            case "no session" -> expireSession();
            default -> Thread.currentThread().interrupt();
        }
        lane.add(call);

        boolean writes = lane.isWritableByCaller(order, now + 6 * MILLISECOND);

        assertThat(Thread.interrupted()).isEqualTo(obstacle.equals("interrupt"));
        assertThat(writes).isFalse();
    }

    @Test
    void laneNeedsOneReaderForItsServerAndKeepsASecond() {
        assertThat(lane.needsReader(0, false)).isTrue();
        lane.readers.push(new LaneReader(null, 0));
        assertThat(lane.needsReader(0, false)).isFalse();
        assertThat(lane.needsReader(0, true)).isTrue();
        lane.readers.push(new LaneReader(null, 0));
        assertThat(lane.needsReader(0, true)).isFalse();
        assertThat(lane.needsReader(1, false)).isTrue();
    }

    @Test
    void rejectionRemovesOnlyCallsWithItsQueueAndRole() {
        Stream.of(send("a"), send("a"), ack("a"), ack("b")).forEach(lane::add);

        assertThat(lane.removeLike(send("a").command, order)).hasSize(2);
        assertThat(lane.removeLike(ack("a").command, order)).hasSize(1);
        assertThat(lane.waiting).hasSize(1);
    }

    @Test
    void oldestProtocolNeedsNoFenceAndAlwaysStartsAtTheFirstPosition() {
        useOldestProtocol();
        expireSession();
        CommandCall[] calls = sends(2);
        assertThat(start(calls).calls).containsExactly(calls);

        lane.rollBack(false, now);
        calls[0].caller.cancel(false);
        lane.pollDone(order);
        assertThat(apply(start()).firstPosition()).isZero();
    }

    @Test
    void commandThatTheServerCannotDecodeIsNotSent() {
        useOldestProtocol();
        CommandCall cancel = call(new SendingCommand.Cancel("q", "name"), 0);

        assertThat(start(send("q"), cancel, send("q")).calls).hasSize(1);
        assertThat((Object) lane.pollUnsupported(order)).isSameAs(cancel);
        assertThat((Object) lane.pollUnsupported(order)).isNull();
    }

    @Test
    void handlersThatMissTheLingerWaitNeitherForItNorForTheRequestInFlight() {
        openSession(lane);
        servers.roundTrips.add(5 * MILLISECOND);
        LaneRequest first = start(ack("a"));
        CommandCall lease = call(new DeliveryCommand.Lease("b", 1, 0, 0, 7), 0);
        lane.add(lease);
        long late = now + 3 * MILLISECOND;

        lane.onSubmitted(lease, 2, now + 2 * MILLISECOND);
        assertThat(lane.nanosUntilReady(order, false, late)).isEqualTo(Lane.NEVER);
        lane.onSubmitted(lease, 2, late);
        assertThat(lane.nanosUntilReady(order, false, late)).isZero();

        lane.resolve(first, false);
        lane.end(first, 1, 5 * MILLISECOND, late);
        assertThat(lane.nanosUntilReady(order, false, late)).isZero();
    }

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
        CommandCall call = call(command, 0);
        LaneRequest request = start(call);
        assertThat(request.shouldGiveUp()).isFalse();

        call.caller.completeExceptionally(new IllegalStateException("the caller has gone"));

        assertThat(request.shouldGiveUp()).isEqualTo(givenUp);
    }
}
