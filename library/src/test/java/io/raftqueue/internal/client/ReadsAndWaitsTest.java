package io.raftqueue.internal.client;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.Await;
import io.raftqueue.internal.model.protocol.ClientRequest.GetOutcomes;
import io.raftqueue.internal.model.protocol.ClientRequest.GetStats;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import io.raftqueue.simulation.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How a client shares requests between the reads and waits of its callers, and what a lost response means for them. */
class ReadsAndWaitsTest extends ScriptedClientFixture {
    private void contactReleasedCluster() throws Exception {
        first.level = 9;
        contact();
    }

    private static Result outcomes(StoredOutcome... outcomes) {
        return new Result.LookedUp(List.of(outcomes));
    }

    @Test
    void readDoesNotJoinARequestThatHasStartedAndFailsAlone() throws Exception {
        client.readBarrier("a", deadline);
        var started = first.next(GetStats.class);
        var allowed = client.readBarrier("a", deadline);
        var forbidden = client.readBarrier("b", deadline);
        started.respond();

        var next = first.next(GetStats.class);
        assertThat(next.request.queues()).containsExactly("a", "b");
        assertThat(allowed).isNotDone();
        next.reject(2, Kind.NOT_ALLOWED);
        allowed.get();
        assertFails(forbidden, NotAllowedException.class);
    }

    /** Behind a load balancer, the retry may take an idle connection to a node that has fallen silent. */
    @Test
    void attemptThatArrivedOutOfOrderDoesNotLengthenTheTimeout() throws Exception {
        client.readBarrier(deadline);
        first.next(GetStats.class).reject(0, Kind.OUT_OF_ORDER);
        first.next(GetStats.class);

        staySilentFor(ofMillis(2_100));

        await().until(() -> client.describeState().contains("no response in time"));
    }

    @Test
    void readsAreSplitAtTheLimitOfARequest() throws Exception {
        client.readBarrier(deadline);
        var started = first.next(GetStats.class);
        for (int i = 0; i <= ClientRequest.MAX_QUEUES; i++) {
            client.readBarrier("q" + i, deadline);
        }
        started.respond();
        first.next(GetStats.class).respond();

        assertThat(first.next(GetStats.class).request.queues()).hasSize(1);
    }

    @Test
    void rejectionOfAWholeReadReachesItsCaller() throws Exception {
        var read = client.readBarrier("q", deadline);
        first.next(GetStats.class).reject(0, Kind.OVERLOADED);
        assertFails(read, OverloadedException.class);

        var listed = client.refreshAllStats();
        first.next(ClientRequest.GetAllStats.class).reject(0, Kind.OVERLOADED);
        assertFails(listed, OverloadedException.class);
    }

    @Test
    void readThatAnotherClusterAnsweredIsRepeated() throws Exception {
        contact();
        var read = client.readBarrier(deadline);
        first.info = new ServerInfo(new UUID(0, 2), "", "", false);
        first.next(GetStats.class).respond();

        second.next(GetStats.class);
        assertThat(read).isNotDone();
    }

    @Test
    void olderClusterIsNotAskedForWhatItLacks() throws Exception {
        first.level = 8;
        var tenants = client.tenants("q", 9, deadline);
        first.next(GetStats.class).respond();
        assertThat(tenants.get()).isEmpty();

        var subscribers = client.subscribers("q", deadline);
        first.next(GetStats.class).respond();
        assertThat(subscribers.get()).isEmpty();

        var outcome = client.findOutcome(new OutcomeLookup("q", 1), deadline);
        first.next(GetStats.class).respond();
        assertThat(outcome.get().outcome().kind()).isEqualTo(OutcomeKind.NOT_KEPT);
    }

    @Test
    void failedReadEndsTheLongPollsOfItsServer() throws Exception {
        contactReleasedCluster();
        client.watchQueue("q", false);
        first.next(Await.class);
        var read = client.readBarrier(deadline);
        var stats = first.next(GetStats.class);
        read.cancel(false);
        stats.lose();

        assertThat(second.next(Await.class).request.queues()).containsExactly(new Watch("q", false));
    }

    @Test
    void furtherQueuesShareAPollThatOutlivesARejection() throws Exception {
        contactReleasedCluster();
        var rejected = new CompletableFuture<String>();
        var notified = new CompletableFuture<String>();
        client.onRejection((queue, reason) -> rejected.complete(queue));
        client.onArrival(notified::complete);
        for (String queue : List.of("a", "b", "c")) {
            client.watchQueue(queue, false);
            client.watchQueue(queue, false);
            first.next(Await.class);
        }
        client.watchQueue("d", false);
        clock.advance(ofMillis(5));

        var merged = first.next(Await.class);
        assertThat(merged.request.queues()).map(Watch::queue).containsExactly("d", "a");
        merged.reject(2, Kind.NOT_ALLOWED);
        assertThat(rejected.get()).isEqualTo("a");
        first.next(Await.class).respond();
        assertThat(notified.get()).isEqualTo("d");
    }

    @Test
    void queueOfAFailedPollIsCheckedAgainAfterASecond() throws Exception {
        contactReleasedCluster();
        var notified = new CompletableFuture<String>();
        client.onArrival(notified::complete);
        client.watchQueue("q", false);
        first.next(Await.class).reject(0, Kind.OVERLOADED);
        clock.advanceToDeadlineIn(ofSeconds(1));

        assertThat(notified).isCompletedWithValue("q");
    }

    @Test
    void eachWaitOfASharedPollGetsItsOwnOutcome() throws Exception {
        List<CompletableFuture<OutcomeSource.Report>> waits = new ArrayList<>();
        ScriptedServer.Received<GetOutcomes> shortest = null;
        for (int id = 0; id < 7; id++) {
            waits.add(client.awaitOutcome(new OutcomeLookup("q", id + 1), 1));
            if (id < 4) {
                shortest = first.next(GetOutcomes.class);
            }
        }
        shortest.respond(outcomes());
        var merged = first.next(GetOutcomes.class);
        assertThat(merged.request.lookups()).map(OutcomeLookup::id).containsExactly(5L, 6L, 7L, 4L);
        merged.reject(4, Kind.NOT_ALLOWED);
        assertFails(waits.get(3), NotAllowedException.class);

        var result = new MessageBody(new byte[] {42}, "", Map.of(), 0, null);
        first.next(GetOutcomes.class)
                .respond(
                        Map.of(),
                        List.of(new ProtocolResponse.Body(3, 2, MessageCodec.encode(result))),
                        outcomes(
                                new StoredOutcome(5, OutcomeKind.LEASED),
                                new StoredOutcome(6, OutcomeKind.DONE, 3, 1, null, 0),
                                new StoredOutcome(7, OutcomeKind.DONE, 3, 2, null, 0)));

        assertThat(waits.get(6).get().body()).isEqualTo(result);
        assertThat(first.next(GetOutcomes.class).request.lookups())
                .as("the pending message, and the one whose result did not fit")
                .map(OutcomeLookup::id)
                .containsExactly(5L, 6L);
    }

    @Test
    void waitForAnOutcomeLeavesASilentServerWithinFourSeconds() throws Exception {
        client.awaitOutcome(new OutcomeLookup("q", 1), 1);
        first.next(GetOutcomes.class);

        staySilentFor(ofMillis(3_600));

        second.next(GetOutcomes.class);
    }

    @Test
    void pollsForOutcomesShortenUntilThoseThatEndTogetherHaveMerged() throws Exception {
        var polls = occupyOutcomePolls();
        assertThat(polls).map(poll -> poll.request.waitMillis()).containsExactly(1_472L, 368L, 92L, 23L);

        clock.advance(ofMillis(69));
        polls.get(3).respond(outcomes());
        var repeated = first.next(GetOutcomes.class);
        clock.advance(ofMillis(23));
        repeated.respond(outcomes());
        polls.get(2).respond(outcomes());

        var merged = first.next(GetOutcomes.class).request;
        assertThat(merged.lookups()).map(OutcomeLookup::id).containsExactlyInAnyOrder(3L, 4L);
        assertThat(merged.waitMillis()).isEqualTo(92);
    }

    /** Each response takes longer than the shortest poll lasts, so two such polls would never end at the same time. */
    @Test
    void pollsForOutcomesMergeOverASlowLink() throws Exception {
        var polls = occupyOutcomePolls();

        await().until(() -> requestsInProgress() == 4);
        clock.advance(ofMillis(300));
        polls.get(3).respond(outcomes());
        await("the responses arrive in the order in which their polls ended").until(() -> requestsInProgress() == 3);
        polls.get(2).respond(outcomes());

        assertThat(first.next(GetOutcomes.class).request.lookups())
                .map(OutcomeLookup::id)
                .containsExactlyInAnyOrder(3L, 4L);
    }

    /** Each request has a thread until its response has been processed, which nothing else shows if no request follows. */
    private static long requestsInProgress() {
        return Thread.getAllStackTraces().values().stream()
                .filter(stack ->
                        Stream.of(stack).anyMatch(frame -> frame.getMethodName().contains("sendAsync")))
                .count();
    }

    /** Starts as many waits as get a poll of their own, and returns those polls. */
    private List<ScriptedServer.Received<GetOutcomes>> occupyOutcomePolls() throws InterruptedException {
        List<ScriptedServer.Received<GetOutcomes>> polls = new ArrayList<>();
        for (int id = 1; id <= 4; id++) {
            client.awaitOutcome(new OutcomeLookup("q", id), 1);
            polls.add(first.next(GetOutcomes.class));
        }
        return polls;
    }

    /** Clusters reuse ids, so the wait would get the result of another job. */
    @Test
    void waitsForDifferentClustersShareNoPoll() throws Exception {
        var poll = occupyOutcomePolls().get(3);
        client.awaitOutcome(new OutcomeLookup("q", 5), 1);
        var foreign = client.awaitOutcome(new OutcomeLookup("q", 6), 2);
        poll.respond(outcomes(new StoredOutcome(4, OutcomeKind.DONE)));

        var next = first.next(GetOutcomes.class);
        assertThat(next.request.lookups()).map(OutcomeLookup::id).containsExactly(5L);
        next.respond(outcomes());
        assertThat(foreign.get()).isEqualTo(OutcomeSource.Report.unknown(6));
    }

    @Test
    void waitsForOutcomesAreSplitAtTheLimitOfARequest() throws Exception {
        occupyOutcomePolls();
        for (int i = 0; i <= StoredOutcome.MAX_PER_REQUEST; i++) {
            client.awaitOutcome(new OutcomeLookup("q", 5 + i), 1);
        }
        first.next(GetOutcomes.class).respond(outcomes(new StoredOutcome(5, OutcomeKind.DONE)));

        assertThat(first.next(GetOutcomes.class).request.lookups()).hasSize(StoredOutcome.MAX_PER_REQUEST);
    }

    @Test
    void watchedQueuesAreSplitAtTheLimitOfARequest() throws Exception {
        contactReleasedCluster();
        for (int i = 0; i < 3 + ClientRequest.MAX_QUEUES + 2; i++) {
            client.watchQueue("q" + i, false);
            if (i < 3) {
                first.next(Await.class);
            }
        }
        first.next(Await.class).reject(1, Kind.NOT_ALLOWED);

        assertThat(first.next(Await.class).request.queues()).hasSize(ClientRequest.MAX_QUEUES);
    }

    @Test
    void listingWithAnInvalidTokenIsNotAllowed() throws Exception {
        var listed = client.refreshAllStats();
        first.next(ClientRequest.GetAllStats.class).status(401, "");

        assertFails(listed, NotAllowedException.class);
    }

    @Test
    void bodyThatAListingOmittedIsRequestedByItsMessage() throws Exception {
        var body = new MessageBody(new byte[] {42}, "", Map.of(), 0, null);
        first.listing = new QueueBackend.Messages(1, List.of(new StoredMessage(5, 3, 7)), 0, Map.of());
        var listed = client.messages("q", Set.of(StoredState.READY), 0, 1);
        first.next(ClientRequest.Browse.class).respond();
        listed.get();

        var found = CompletableFuture.supplyAsync(() -> client.body(3, 7), Threads::startDaemon);
        var read = first.next(ClientRequest.Read.class);
        assertThat(read.request).isEqualTo(new ClientRequest.Read("q", 5, 3, 7));
        read.respond(Map.of(), List.of(new ProtocolResponse.Body(3, 7, MessageCodec.encode(body))));
        assertThat(found.get()).isEqualTo(body);

        var gone = CompletableFuture.supplyAsync(() -> client.body(3, 7), Threads::startDaemon);
        first.next(ClientRequest.Read.class).respond();
        assertFails(gone, IllegalStateException.class);

        var thrown = CompletableFuture.supplyAsync(() -> catchThrowable(() -> client.body(3, 7)), Threads::startDaemon);
        first.next(ClientRequest.Read.class).reject(0, Kind.OVERLOADED);
        assertThat(thrown.get()).isInstanceOf(OverloadedException.class);
    }

    @Test
    void sourcesAreRequestedOnlyFromAClusterThatListsThem() throws Exception {
        contactReleasedCluster();
        assertThat(client.sources("q", deadline)).isCompletedWithValue(List.of());

        first.level = 10;
        contact();
        client.sources("q", deadline);
        assertThat(first.next(ClientRequest.GetSources.class).request.queue()).isEqualTo("q");
    }
}
