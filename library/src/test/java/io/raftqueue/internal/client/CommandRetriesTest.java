package io.raftqueue.internal.client;

import static io.raftqueue.internal.client.LaneFixture.SEND;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.Apply;
import io.raftqueue.internal.model.protocol.ClientRequest.Fence;
import io.raftqueue.internal.model.protocol.ClientRequest.GetStats;
import io.raftqueue.internal.model.protocol.ClientRequest.Resolve;
import io.raftqueue.internal.model.protocol.ServerInfo;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What a client retries, under which numbers, and when it may say that a command was not applied. */
class CommandRetriesTest extends ScriptedClientFixture {
    private static final Result SENT = new Result.Sent(7, 1);

    private CompletableFuture<Result> submit(Command command) {
        return client.submit(command, deadline, late::complete);
    }

    /** Opens the session, and returns the request with all commands that were submitted until now. */
    private ScriptedServer.Received<Apply> open() throws InterruptedException {
        first.next(Fence.class).respond(DONE);
        return first.next(Apply.class);
    }

    /** The retry is rejected permanently, so the exception shows what the client believes about the first attempt. */
    @ParameterizedTest
    @CsvSource({
        "lost, true",
        "garbage, true",
        "UNKNOWN, true",
        "partly applied, true",
        "UNAVAILABLE, false",
        "WRONG_CLUSTER, false",
        "rate limit, false",
        "redirect, false"
    })
    void retryGoesToTheNextServerUnderTheSameNumbers(String failure, boolean mayBeApplied) throws Exception {
        var sent = submit(SEND);
        submit(SEND);
        var attempt = open();
        switch (failure) {
            case "lost" -> attempt.lose();
            case "garbage" -> attempt.status(200, "<html>");
            case "partly applied" -> attempt.reject(1, Kind.UNAVAILABLE, SENT, null);
            case "rate limit" -> attempt.status(429, "");
            case "redirect" -> attempt.status(302, "");
            default -> attempt.reject(0, Kind.valueOf(failure));
        }

        var retry = second.next(Apply.class);
        assertThat(retry.envelope).isEqualTo(attempt.envelope);
        assertThat(retry.envelope.cluster()).isEqualTo(first.info.cluster());
        assertThat(client.hasLeader()).isFalse();
        retry.reject(0, Kind.STORAGE_FULL);
        if (mayBeApplied) {
            second.next(Resolve.class).respond(new Result.Refused(Result.Refusal.REQUEST_OVER));
        }

        assertFails(sent, mayBeApplied ? OutcomeUnknownException.class : StorageFullException.class);
        assertThat(client.hasLeader()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "NO_SUCH_SESSION, OutcomeUnknownException",
        "REQUEST_OVER, OutcomeUnknownException",
        "PASSED_OVER, OverloadedException"
    })
    void retryThatFindsNoResultIsNotSentAgain(Result.Refusal refusal, String exception) throws Exception {
        var sent = submit(SEND);
        open().lose();
        second.next(Apply.class).respond(new Result.Refused(refusal));

        assertThat(catchThrowable(sent::get).getCause().getClass().getSimpleName())
                .isEqualTo(exception);
    }

    @Test
    void firstAttemptInAnEvictedSessionMovesToANewOne() throws Exception {
        var sent = submit(SEND);
        var attempt = open();
        attempt.respond(new Result.Refused(Result.Refusal.NO_SUCH_SESSION));

        var retry = open();
        assertThat(retry.request.session()).isNotEqualTo(attempt.request.session());
        retry.respond(SENT);
        assertThat(sent.get()).isEqualTo(SENT);
    }

    @Test
    void commandInDoubtIsNotRepeatedInANewCluster() throws Exception {
        var sent = submit(SEND);
        var attempt = open();
        client.readBarrier(deadline);
        first.info = new ServerInfo(new UUID(0, 2), "", "", false);
        first.next(GetStats.class).reject(0, Kind.WRONG_CLUSTER);
        second.info = first.info;
        second.next(GetStats.class).reject(0, Kind.WRONG_CLUSTER);
        assertThat(first.next(GetStats.class).envelope.cluster()).isEqualTo(first.info.cluster());
        attempt.lose();

        assertFails(sent, OutcomeUnknownException.class);
        assertThat(late.get()).isNull();
    }

    @Test
    void cancelledTakeIsRetriedForItsMessages() throws Exception {
        var taken = submit(new Command.Take("q", 1));
        var attempt = open();
        taken.cancel(false);
        attempt.lose();
        second.next(Apply.class).respond(new Result.Taken(3, 7, 1));

        assertThat(late.get()).isEqualTo(ClusterEpochs.tag(new Result.Taken(3, 7, 1), 1));
    }

    @Test
    void cancelledSendIsFencedBeforeTheNextCall() throws Exception {
        var sent = submit(SEND);
        var attempt = open();
        sent.cancel(false);
        submit(SEND);
        attempt.lose();

        Fence fence = second.next(Fence.class).request;
        assertThat(fence.session()).isEqualTo(attempt.request.session());
        assertThat(fence.request()).isEqualTo(attempt.request.batch().serial() + 1);
    }

    @Test
    void rejectedFenceFailsOnlyTheCallsThatItWasFor() throws Exception {
        var forbidden = submit(new Command.Purge("q"));
        var allowed = submit(SEND);
        first.next(Fence.class).reject(0, Kind.NOT_ALLOWED);
        open().respond(SENT);

        assertFails(forbidden, NotAllowedException.class);
        assertThat(allowed.get()).isEqualTo(SENT);
    }

    @Test
    void outOfOrderRequestIsRetriedOnTheSameServer() throws Exception {
        var sent = submit(SEND);
        open().reject(0, Kind.OUT_OF_ORDER);
        first.next(Apply.class).respond(SENT);

        assertThat(sent.get()).isEqualTo(SENT);
    }

    @Test
    void rejectionsBehindAProxyAreResolvedOneByOne() throws Exception {
        first.proxied = true;
        var calls = Stream.generate(() -> submit(SEND)).limit(4).toList();
        var attempt = open();
        attempt.reject(0, Kind.STORAGE_FULL);
        var question = first.next(Resolve.class);
        assertThat(question.request.request()).isEqualTo(attempt.request.batch().serial());
        assertThat(question.request.positions()).map(Resolve.Position::index).containsExactly(0, 1, 2, 3);
        question.respond(
                SENT,
                DONE,
                new Result.Refused(Result.Refusal.PASSED_OVER),
                new Result.Refused(Result.Refusal.REQUEST_OVER));

        assertThat(calls.get(0).get()).isEqualTo(SENT);
        assertFails(calls.get(1), StorageFullException.class);
        assertFails(calls.get(2), StorageFullException.class);
        assertFails(calls.get(3), OutcomeUnknownException.class);
        submit(SEND);
        first.next(Fence.class);
    }

    @Test
    void forbiddenCallIsResolvedWithTheRoleThatOpenedTheSession() throws Exception {
        first.proxied = true;
        submit(SEND);
        var forbidden = submit(new Command.Purge("other"));
        open().reject(1, Kind.NOT_ALLOWED, SENT, null);
        first.next(Resolve.class).reject(0, Kind.NOT_ALLOWED);

        var question = first.next(Resolve.class);
        assertThat(question.request.positions()).containsExactly(new Resolve.Position(1, ClientRole.SEND, "q"));
        question.respond(DONE);
        assertFails(forbidden, NotAllowedException.class);
    }

    @Test
    void olderClusterIsAskedWithCommandsThatChangeNothing() throws Exception {
        first.proxied = true;
        first.level = 7;
        var applied = submit(SEND);
        var rejected = submit(SEND);
        open().reject(0, Kind.STORAGE_FULL);
        var question = first.next(Apply.class);
        assertThat(question.request.batch().commands()).hasSize(2).hasOnlyElementsOfType(SendingCommand.Cancel.class);
        question.respond(SENT, new Result.Cancelled(0, 0));

        assertThat(applied.get()).isEqualTo(SENT);
        assertFails(rejected, StorageFullException.class);
    }

    @Test
    void commandThatAnOlderServerCannotDecodeFailsAlone() throws Exception {
        first.level = 8;
        var newer = submit(new PurgeTenant("q", "tenant", 1, 1));
        submit(SEND);

        assertThat(open().request.batch().commands()).containsExactly(SEND);
        assertFails(newer, NoLeaderException.class);
    }

    @Test
    void serverThatRejectsTheProtocolGetsTheOldest() throws Exception {
        first.level = 6;
        var sent = submit(SEND);
        first.next(Fence.class).status(400, "{\"type\":\"bad-request\"}");
        var attempt = first.next(Apply.class);
        attempt.respond(SENT);

        assertThat(attempt.envelope.version()).isEqualTo(1);
        assertThat(sent.get()).isEqualTo(SENT);
        assertThat(client.leaseOnArrival(
                        new DeliveryCommand.Lease("q", 1, 0, 0, 7), Long.MAX_VALUE, at -> {}, late::complete))
                .isNull();
        clock.advance(ofSeconds(30));
        assertThat(client.select("q", new Selection.Named("name")).get().messages())
                .isEmpty();
        assertFails(submit(new SendingCommand.Cancel("q", "name")), NoLeaderException.class);
    }

    @Test
    void badRequestFromAProxyDoesNotLowerTheProtocol() throws Exception {
        submit(SEND);
        open().status(400, "<html>");

        assertThat(second.next(Apply.class).envelope.version()).isEqualTo(ClientRequest.VERSION);
    }

    @Test
    void eachAttemptHasTheCurrentTokenAndTheLevelOfTheClient() throws Exception {
        token = () -> "old";
        submit(SEND);
        var fence = first.next(Fence.class);
        token = () -> "new\n";
        fence.respond(DONE);

        assertThat(first.next(Apply.class).http).contains("Bearer new\r\n", ClientRequest.LEVEL_HEADER + ": ");
    }

    @Test
    void closeTellsSentCallsFromQueuedOnes() throws Exception {
        var inFlight = submit(SEND);
        open();
        var queued = submit(SEND);
        closeClient();

        assertFails(inFlight, OutcomeUnknownException.class);
        assertFails(queued, ClosedException.class);
        assertFails(submit(SEND), ClosedException.class);
        assertFails(client.readBarrier(deadline), ClosedException.class);
    }

    @Test
    void pipelinedSendStaysInDoubtWhenItsPredecessorWasNotApplied() throws Exception {
        var earlier = submit(SEND);
        var fence = first.next(Fence.class);
        clock.advance(Duration.ofMillis(10)); // only a distant client pipelines small requests
        fence.respond(DONE);
        var rejected = first.next(Apply.class);
        clock.advance(Duration.ofMillis(5));
        var later = submit(SEND);
        first.next(Apply.class).lose();
        rejected.reject(0, Kind.UNAVAILABLE);

        second.next(Apply.class).reject(0, Kind.STORAGE_FULL);
        assertFails(earlier, StorageFullException.class);
        second.next(Apply.class).reject(0, Kind.STORAGE_FULL);
        second.next(Resolve.class).respond(new Result.Refused(Result.Refusal.REQUEST_OVER));
        assertFails(later, OutcomeUnknownException.class);
    }

    @Test
    void sendWhoseRetryFindsTheNodeFullGetsTheResultOfItsFirstAttempt() throws Exception {
        var sent = submit(SEND);
        open().lose();
        second.next(Apply.class).reject(0, Kind.STORAGE_FULL);

        second.next(Resolve.class).respond(SENT);

        assertThat(sent.get()).isEqualTo(SENT);
    }

    private ScriptedServer.Received<Fence> fenceOfACancelledSend() throws InterruptedException {
        var cancelled = submit(SEND);
        var attempt = open();
        cancelled.cancel(false);
        submit(SEND);
        attempt.lose();
        return second.next(Fence.class);
    }

    @Test
    void rejectedFenceOfACancelledSendDoesNotBlockTheLane() throws Exception {
        var fence = fenceOfACancelledSend();
        fence.reject(0, Kind.OVERLOADED);

        Apply next = second.next(Apply.class).request;
        assertThat(next.session()).isEqualTo(fence.request.session());
        assertThat(next.batch().serial()).isGreaterThan(fence.request.request());
    }

    @Test
    void forbiddenFenceOfACancelledSendEndsTheSession() throws Exception {
        var fence = fenceOfACancelledSend();
        fence.reject(0, Kind.NOT_ALLOWED);

        assertThat(second.next(Fence.class).request.session()).isNotEqualTo(fence.request.session());
    }

    @Test
    void recoveryTellsSentCallsFromQueuedOnesAndHandsOverTakenMessages() throws Exception {
        var inFlight = submit(new Command.Take("q", 1));
        var attempt = open();
        var queued = submit(SEND);

        client.supervisor().report(new OutOfMemoryError());
        await().until(() -> !client.supervisor().isRecoveryPending());

        assertFails(inFlight, OutcomeUnknownException.class);
        assertFails(queued, OverloadedException.class);
        attempt.respond(new Result.Taken(3, 7, 1));
        assertThat(late.get()).isEqualTo(ClusterEpochs.tag(new Result.Taken(3, 7, 1), 1));
        var sent = submit(SEND);
        open().respond(SENT);
        assertThat(sent.get()).isEqualTo(SENT);
    }

    @Test
    void failureOfTheTokenSupplierIsRetriedAndLeavesNoDoubt() throws Exception {
        var sent = submit(SEND);
        var fence = first.next(Fence.class);
        token = () -> {
            token = () -> "renewed";
            throw new IllegalStateException("the token has expired");
        };
        fence.respond(DONE);

        second.next(Apply.class).reject(0, Kind.STORAGE_FULL);
        assertFails(sent, StorageFullException.class);
    }

    @Test
    void callWhoseResultIsOmittedFails() throws Exception {
        submit(SEND);
        var omitted = submit(SEND);
        open().respond(SENT);

        assertFails(omitted, IllegalStateException.class);
    }

    /** The proxy may have sent a copy to another node, so a new session could store the message a second time. */
    @ParameterizedTest
    @EnumSource(names = {"OUT_OF_ORDER", "UNAVAILABLE"})
    void sendThatIsRejectedBehindAProxyDoesNotMoveToANewSession(Kind rejection) throws Exception {
        first.proxied = true;
        var sent = submit(SEND);
        open().reject(0, rejection);

        ScriptedServer retried = rejection == Kind.OUT_OF_ORDER ? first : second;
        retried.next(Apply.class).respond(new Result.Refused(Result.Refusal.NO_SUCH_SESSION));

        assertFails(sent, OutcomeUnknownException.class);
    }
}
