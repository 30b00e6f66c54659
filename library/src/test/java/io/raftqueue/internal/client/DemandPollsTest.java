package io.raftqueue.internal.client;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.OverloadedException;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.ClientRequest.RevokePolls;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.DemandReport.State;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.simulation.FaultProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a client does with each response to its waits for messages, and without one. */
class DemandPollsTest extends ScriptedClientFixture {
    private static final Result LEASED = new Result.Leased(3, 7, 1, 3, 7, 1, 9, 1_000);
    private static final Result NOTHING = new Result.Leased(0, 0, 0, 0, 0, 0, 0, 0);
    private static final DemandReport FIRST_LEASED =
            new DemandReport(5, 1, State.EMPTY, List.of(1L), List.of(), Map.of());
    private static final DemandReport FIRST_ENDED =
            new DemandReport(5, 1, State.EMPTY, List.of(), List.of(1L), Map.of());

    private final CompletableFuture<Long> leasedAt = new CompletableFuture<>();

    @BeforeEach
    void learnTheLevel() throws Exception {
        contact();
    }

    private CompletableFuture<Result> awaitLease(Duration wait) {
        return client.leaseOnArrival(
                new DeliveryCommand.Lease("q", 1, 0, 0, 7), wait.toNanos(), leasedAt::complete, late::complete);
    }

    private CompletableFuture<Result> awaitLease() {
        return awaitLease(Duration.ofHours(1));
    }

    @Test
    void leaseBeginsWhenTheServerStoppedWaitingAndTheNextPollHasANewNumber() throws Exception {
        long start = clock.nanoTime();
        var leased = awaitLease();
        var poll = first.next(AwaitDemand.class);
        clock.advance(ofMillis(900));
        first.waitedMillis = 700;
        poll.report(FIRST_LEASED, List.of(), LEASED);

        assertThat(leased.get()).isEqualTo(ClusterEpochs.tag(LEASED, 1));
        assertThat(Duration.ofNanos(leasedAt.get() - start)).hasMillis(700);
        awaitLease();
        assertThat(first.next(AwaitDemand.class).request.poll())
                .isEqualTo(new ClientRequest.PollId(poll.request.poll().session(), 3));
    }

    @Test
    void fetchedBodyIsHeldUntilItIsReleased() throws Exception {
        var body = new MessageBody(new byte[1], "", Map.of(), 0, null);
        var leased = awaitLease();
        first.next(AwaitDemand.class)
                .report(FIRST_LEASED, List.of(new ProtocolResponse.Body(3, 7, MessageCodec.encode(body))), LEASED);
        leased.get();

        assertThat(client.cachedBody(3, 7)).isEqualTo(body);
        assertThat(client.cachedBody(4, 7)).isNull();
        client.releaseBodies(new Result.Taken(3, 7, 1));
        assertThat(client.cachedBody(3, 7)).isNull();
    }

    @Test
    void demandEndsBeforeItsCaller() throws Exception {
        assertThat(awaitLease(ofMillis(999))).isNull();
        awaitLease(ofSeconds(3));

        assertThat(first.next(AwaitDemand.class).request.added())
                .map(Demand::millis)
                .containsExactly(2_500L);
    }

    @Test
    void lostPollIsRevokedOnAnotherServerBeforeItsCallerContinues() throws Exception {
        var leased = awaitLease();
        var poll = first.next(AwaitDemand.class);
        poll.lose();

        var revocation = second.next(RevokePolls.class);
        assertThat(revocation.request.polls()).containsExactly(poll.request.poll());
        assertThat(leased).isNotDone();
        revocation.respond();
        assertThat(leased.get()).isEqualTo(NOTHING);
    }

    @Test
    void pollThatIsRejectedBehindAProxyIsRevoked() throws Exception {
        first.proxied = true;
        var leased = awaitLease();
        first.next(AwaitDemand.class).reject(0, Kind.OVERLOADED);
        first.next(RevokePolls.class).respond();

        assertFails(leased, OverloadedException.class);
    }

    /** The proxy may have repeated the first poll, whose other copy has leased on another node. */
    @Test
    void unansweredPollBehindAProxyIsRevokedEvenIfItsDemandHasEnded() throws Exception {
        first.proxied = true;
        var leased = awaitLease();
        var stated = first.next(AwaitDemand.class);
        client.endWaits();
        first.next(AwaitDemand.class).report(FIRST_ENDED, List.of());

        assertThat(leased.get()).isEqualTo(NOTHING);
        assertThat(first.next(RevokePolls.class).request.polls()).contains(stated.request.poll());
    }

    @Test
    void cancelledDemandHandsOverWhatItLeased() throws Exception {
        var leased = awaitLease();
        var poll = first.next(AwaitDemand.class);
        leased.cancel(false);

        assertThat(first.next(AwaitDemand.class).request.withdrawn()).containsExactly(1L);
        poll.report(FIRST_LEASED, List.of(), LEASED);
        assertThat(late.get()).isEqualTo(ClusterEpochs.tag(LEASED, 1));
    }

    @Test
    void cancelledDemandStopsWaitingForASilentCluster() throws Exception {
        var leased = awaitLease();
        first.next(AwaitDemand.class).lose();
        second.next(RevokePolls.class);
        leased.cancel(false);

        clock.advance(ofSeconds(3));

        assertThat(late.get()).isNull();
    }

    @Test
    void pollThatGetsNoResponseIsRevokedOnAnotherServerWithinFourSeconds() throws Exception {
        awaitLease();
        var poll = first.next(AwaitDemand.class);

        staySilentFor(ofMillis(3_600));

        assertThat(second.next(RevokePolls.class).request.polls()).containsExactly(poll.request.poll());
    }

    /** A proxy has repeated the poll on a node that lacks the demands. */
    @Test
    void demandsMoveToAnotherServerWhenTheirTableStopsReporting() throws Exception {
        var leased = awaitLease();
        first.next(AwaitDemand.class)
                .report(new DemandReport(5, 1, State.ATTENDED, List.of(), List.of(), Map.of()), List.of());
        var repeated = first.next(AwaitDemand.class);
        clock.advance(ofSeconds(2));
        repeated.report(DemandReport.MISDIRECTED, List.of());
        first.next(AwaitDemand.class);

        clock.advance(ofMillis(1_600));

        second.next(RevokePolls.class).respond();
        assertThat(leased.get()).isEqualTo(NOTHING);
    }

    /**
     * Behind a load balancer, an idle connection may lead to the silent node. A request that took it just before the failover would
     * hold up the restated demands for its whole timeout.
     */
    @Test
    void idleConnectionsAreClosedOnceWhenAHeartbeatIsLate() throws Exception {
        awaitLease();
        first.next(AwaitDemand.class)
                .report(new DemandReport(5, 1, State.ATTENDED, List.of(), List.of(), Map.of()), List.of());
        first.next(AwaitDemand.class);
        int idle = connectionOfNextRequest();

        clock.advance(ofSeconds(2));
        assertThat(connectionOfNextRequest()).as("over a slow link").isEqualTo(idle);

        clock.advance(ofMillis(500));
        int replacement = connectionOfNextRequest();
        assertThat(replacement).isNotEqualTo(idle);

        clock.advance(ofMillis(500));
        assertThat(connectionOfNextRequest()).isEqualTo(replacement);
    }

    private int connectionOfNextRequest() throws Exception {
        var read = client.readBarrier(deadline);
        var request = first.next(ClientRequest.GetStats.class);
        request.respond();
        read.get();
        return request.connection;
    }

    /** A copy of the poll may have leased on the table's node, which only a poll with the same number can find out. */
    @Test
    void pollThatMissedItsTableIsRepeatedUnderItsNumber() throws Exception {
        awaitLease();
        first.next(AwaitDemand.class)
                .report(new DemandReport(5, 1, State.UNATTENDED, List.of(), List.of(), Map.of()), List.of());
        var missed = first.next(AwaitDemand.class);

        missed.report(DemandReport.MISDIRECTED, List.of());

        assertThat(first.next(AwaitDemand.class).request.poll()).isEqualTo(missed.request.poll());
    }

    @Test
    void demandsFollowTheOtherRequestsToTheirServerWithoutARevocation() throws Exception {
        var leased = awaitLease();
        first.next(AwaitDemand.class);
        var listed = client.refreshAllStats();
        first.next(ClientRequest.GetAllStats.class).lose();
        second.next(ClientRequest.GetAllStats.class).respond();
        listed.get();

        var later = awaitLease();
        first.next(AwaitDemand.class).report(FIRST_ENDED, List.of());

        assertThat(List.of(leased.get(), later.get())).containsOnly(NOTHING);
        awaitLease();
        second.next(AwaitDemand.class);
    }

    @Test
    void demandThatFoundNoRoomEndsAfterASecond() throws Exception {
        var leased = awaitLease();
        var refused = Map.of(1L, new ClientFailure(Kind.OVERLOADED, "full"));
        first.next(AwaitDemand.class)
                .report(new DemandReport(0, 0, State.EMPTY, List.of(), List.of(), refused), List.of());

        clock.advanceToDeadlineIn(ofSeconds(1));

        assertThat(leased.get()).isEqualTo(NOTHING);
    }

    @Test
    void clientKeepsOneLongPollAfterANodeHasRefusedOne() throws Exception {
        var refused = awaitLease();
        first.next(AwaitDemand.class)
                .status(429, "{\"type\":\"urn:raftqueue:overloaded\",\"code\":\"too-many-waits\"}");
        assertThat(refused.get()).isEqualTo(NOTHING);

        assertThat(awaitLease()).isNull();
        client.watchQueue("q", true);
        assertThat(second.next(AwaitDemand.class).request.waitMillis()).isPositive();
        client.watchQueue("other", true);
        assertThat(second.next(AwaitDemand.class).request.waitMillis()).isZero();
    }

    @Test
    void callersStateTheirDemandsAgainInOnePoll() throws Exception {
        var unused = awaitLease().thenRun(() -> {
            awaitLease();
            FaultProxy.parkUntil(System.nanoTime() + ofMillis(100).toNanos()); // a poll could leave meanwhile
            awaitLease();
        });

        first.next(AwaitDemand.class).lose();
        second.next(RevokePolls.class).respond();

        List<?> added;
        do {
            added = second.next(AwaitDemand.class).request.added();
        } while (added.isEmpty()); // a spare poll may arrive first
        assertThat(added).hasSize(2);
    }
}
