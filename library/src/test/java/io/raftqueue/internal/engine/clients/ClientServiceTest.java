package io.raftqueue.internal.engine.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.queue.TestCommands;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Ack;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.Apply;
import io.raftqueue.internal.model.protocol.ClientRequest.Await;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitLease;
import io.raftqueue.internal.model.protocol.ClientRequest.Fence;
import io.raftqueue.internal.model.protocol.ClientRequest.GetOutcomes;
import io.raftqueue.internal.model.protocol.ClientRequest.GetStats;
import io.raftqueue.internal.model.protocol.ClientRequest.Resolve;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What a node checks before it serves a client, and in which order it serves writes and waits. */
@Timeout(30)
class ClientServiceTest {
    private static final UUID CLUSTER = new UUID(0, 1);
    private static final MessageBody BODY = body(1);
    private static final Command SEND = new Command.Send("q", BODY);
    private static final Lease LEASE = new Lease("q", 1, 0, 0, 7);
    private static final Await AWAIT = new Await(List.of(new Watch("q", false)), 1_000);
    private static final ClientRequest BROWSE =
            new ClientRequest.Browse("q", EnumSet.allOf(StoredState.class), 0, 100_000);
    private static final ClientRequest SELECT =
            new ClientRequest.Select("q", new Selection.InDeliveryOrder(9, 0, 100_000));
    private static final ClientRequest OUTCOME = new GetOutcomes(List.of(new OutcomeLookup("q", 1)), 0);

    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock();
    private final List<Command> submitted = new ArrayList<>();

    /** The acks and leases of each log entry that a request has caused. */
    private final List<List<Command>> entries = new ArrayList<>();

    /** Commands and barriers complete on the calling thread, so a response that is not done is really held. */
    @AutoClose
    private final InMemoryReplica replica = new InMemoryReplica(options, clock) {
        @Override
        public MessageBody body(long queueUid, long id) {
            if (unreadable.test(id)) {
                throw new IllegalStateException("no longer stored");
            }
            return super.body(queueUid, id);
        }

        @Override
        public UUID clusterId() {
            return CLUSTER;
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            if (submitError != null) {
                throw submitError;
            }
            submitted.add(command.unwrap());
            return CompletableFuture.completedFuture(apply(command));
        }

        @Override
        public List<CompletableFuture<Result>> submitTogether(List<Command> commands, long deadlineNanos) {
            entries.add(commands.stream()
                    .map(Command::unwrap)
                    .filter(command -> command instanceof Ack || command instanceof Lease)
                    .toList());
            return super.submitTogether(commands, deadlineNanos);
        }

        @Override
        public CompletableFuture<Boolean> hasApplied(long session, long request) {
            return CompletableFuture.completedFuture(isApplied(session, request));
        }

        @Override
        public CompletableFuture<Void> readBarrier(long deadlineNanos) {
            return hasLeader() ? CompletableFuture.completedFuture(null) : super.readBarrier(deadlineNanos);
        }
    };

    private final ClientService service =
            new ClientService(replica, replica, options, clock.newSteppedScheduler(), Runnable::run);
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
    private ClientPermissions permissions = (role, queue) -> true;
    private UUID cluster = CLUSTER;
    private Error submitError;
    private LongPredicate unreadable = id -> false;

    private CompletableFuture<ProtocolResponse> start(ClientRequest request) {
        return service.respond(
                        new ClientRequest.Envelope(ClientRequest.VERSION, cluster, request),
                        CommandCodec.LEVEL,
                        permissions,
                        disconnected)
                .thenApply(ProtocolResponse::decode);
    }

    private ProtocolResponse call(ClientRequest request) {
        return start(request).join();
    }

    /** Calls with only this role, and only for the queue {@code q}. The roles are checked on the decoded request. */
    private ProtocolResponse callAs(ClientRole granted, ClientRequest request) {
        permissions = (role, queue) -> role == granted && queue.equals("q");
        return call(ClientRequest.decode(request.encode(ClientRequest.VERSION, null))
                .request());
    }

    private void assertRejected(ClientRequest request, Kind kind) {
        submitted.clear();
        ProtocolResponse response = call(request);
        assertThat(response.failures().values()).map(ClientFailure::kind).containsExactly(kind);
        assertThat(response.queues()).isEmpty();
        assertThat(response.secret()).isZero();
        assertThat(submitted).isEmpty();
    }

    private void given(Command... commands) {
        Stream.of(commands).forEach(command -> replica.submit(command, 0).join());
    }

    private static Apply at(int position, int after, Command... commands) {
        return new Apply(
                new CommandBatch(CommandCodec.LEVEL, new UUID(0, 2), 0, 1, List.of(commands)), position, after);
    }

    private static AwaitLease awaitLease(long session) {
        return new AwaitLease(session, 2, LEASE, 1_000);
    }

    private static ClientRequest awaitDemand() {
        List<Demand> demands = List.of(Demand.toLease(1, LEASE, Demand.UNLIMITED));
        return new ClientRequest.AwaitDemand(1, new ClientRequest.PollId(4, 2), 0, demands, List.of(), 3_600_000);
    }

    /** Each request about a queue, with the roles of which it needs one. */
    static Stream<Arguments> roles() {
        var send = Set.of(ClientRole.SEND);
        var receive = Set.of(ClientRole.RECEIVE);
        var browse = Set.of(ClientRole.BROWSE);
        var either = Set.of(ClientRole.BROWSE, ClientRole.RECEIVE);
        var admin = Set.of(ClientRole.ADMIN);
        return Stream.of(
                Arguments.of(at(0, 0, SEND), send),
                Arguments.of(at(0, 0, LEASE), receive),
                Arguments.of(at(0, 0, new Command.Take("q", 1)), receive),
                Arguments.of(at(0, 0, new Command.Purge("q")), admin),
                Arguments.of(at(0, 0, new PurgeTenant("q", "tenant", 9, 1)), admin),
                Arguments.of(new Fence(2, 1, ClientRole.SEND, "q"), send),
                Arguments.of(new Resolve(2, 1, List.of(new Resolve.Position(0, ClientRole.RECEIVE, "q"))), receive),
                Arguments.of(AWAIT, receive),
                Arguments.of(
                        new ClientRequest.RevokePolls(1, List.of(new ClientRequest.PollId(4, 2)), List.of("q")),
                        receive),
                Arguments.of(awaitLease(3), receive),
                Arguments.of(BROWSE, browse),
                Arguments.of(SELECT, browse),
                Arguments.of(OUTCOME, browse),
                Arguments.of(new ClientRequest.Read("q", 1, 1, 1), browse),
                Arguments.of(new ClientRequest.GetRedrives("q"), browse),
                Arguments.of(new ClientRequest.GetTenants("q", 9), browse),
                Arguments.of(new ClientRequest.GetSubscribers("q"), either),
                Arguments.of(new ClientRequest.GetSources("q"), either),
                Arguments.of(new GetStats(List.of("q")), either));
    }

    @Test
    void everyKindOfRequestHasItsRoles() {
        assertThat(roles().<Class<?>>map(row -> row.get()[0].getClass()))
                .containsAll(Stream.of(ClientRequest.class.getPermittedSubclasses())
                        .filter(kind -> kind != ClientRequest.GetAllStats.class)
                        .filter(kind -> kind != ClientRequest.AwaitDemand.class)
                        .toList());
    }

    @ParameterizedTest
    @MethodSource("roles")
    void requestNeedsItsRoleAndItsCluster(ClientRequest request, Set<ClientRole> sufficient) {
        given(SEND, SEND, LEASE);
        permissions = (role, queue) -> !queue.equals("q") || !sufficient.contains(role);
        assertRejected(request, Kind.NOT_ALLOWED);

        for (ClientRole only : sufficient) {
            assertThat(callAs(only, request).failures()).isEmpty();
        }

        cluster = new UUID(0, 2);
        assertRejected(request, Kind.WRONG_CLUSTER);
        replica.leaderless(true);
        assertRejected(request, Kind.UNAVAILABLE);
    }

    @Test
    void eachDemandNeedsItsRoleAndItsPollTheCluster() {
        given(SEND);
        var demands = List.of(Demand.toLease(1, LEASE, 0), new Demand(2, new Watch("q", false), null, 0));
        var poll = new ClientRequest.AwaitDemand(1, new ClientRequest.PollId(4, 2), 0, demands, List.of(), 0);
        permissions = (role, queue) -> role != ClientRole.RECEIVE;

        ProtocolResponse refused = call(poll);

        assertThat(refused.demands().refused().values())
                .map(ClientFailure::kind)
                .containsExactly(Kind.NOT_ALLOWED, Kind.NOT_ALLOWED);
        assertThat(refused.queues()).isEmpty();
        permissions = (role, queue) -> role == ClientRole.RECEIVE;
        assertThat(call(poll).demands().leased()).containsExactly(1L);
        cluster = new UUID(0, 2);
        assertRejected(poll, Kind.WRONG_CLUSTER);
    }

    static Stream<ClientRequest> linearizableReads() {
        return Stream.of(
                new GetStats(List.of("q")),
                new ClientRequest.GetAllStats(),
                SELECT,
                OUTCOME,
                AWAIT,
                awaitLease(3),
                new ClientRequest.GetRedrives("q"),
                new ClientRequest.GetTenants("q", 9),
                new ClientRequest.GetSubscribers("q"),
                new ClientRequest.GetSources("q"),
                awaitDemand());
    }

    @ParameterizedTest
    @MethodSource("linearizableReads")
    void nodeWithoutALeaderDoesNotAnswerFromItsOwnState(ClientRequest request) {
        given(SEND);
        replica.leaderless(true);

        assertRejected(request, Kind.UNAVAILABLE);
    }

    @Test
    void browserGetsOnlyItsQueuesAndNoSecret() {
        given(SEND, LEASE, new Command.Send("hidden", BODY));
        assertThat(call(new GetStats(List.of("q"))).secret()).isNotZero();
        permissions = (role, queue) -> role == ClientRole.BROWSE && queue.equals("q");

        ProtocolResponse all = call(new ClientRequest.GetAllStats());
        assertThat(all.queues()).containsOnlyKeys("q");
        assertThat(all.secret()).isZero();
        assertThat(call(new GetStats(List.of("q", "hidden"))).failures()).containsOnlyKeys(2);
        assertThat(readOfFirstMessage(replica.queueStats("q").uid(), 1)).hasSize(1);
        assertThat(readOfFirstMessage(replica.queueStats("hidden").uid(), 1)).isEmpty();
    }

    @Test
    void responseNamesTheLeaderWithinATenthOfASecond() {
        assertThat(call(BROWSE).server()).isEqualTo(new ServerInfo(CLUSTER, replica.id(), "", true));
        replica.leaderless(true);
        clock.advance(ofMillis(101));
        assertThat(call(BROWSE).server()).isEqualTo(new ServerInfo(CLUSTER, "", "", false));
    }

    /** A client keeps receiving during a rolling upgrade. */
    @ParameterizedTest
    @CsvSource({"6, , false", "7, worker, false", "8, worker, true"})
    void leaseLosesOnlyTheOptionsThatAMemberLacks(int level, String consumer, boolean trackedOnly) {
        replica.formatLevel(level);
        var lease = new Lease("q", 1, 0, 0, 7, "worker", false, 0, false, LEASE.pipelining(), true);

        assertThat(call(at(0, 0, lease)).level()).isEqualTo(level);
        assertThat(submitted)
                .containsExactly(
                        new Lease("q", 1, 0, 0, 7, consumer, false, 0, false, LEASE.pipelining(), trackedOnly));
    }

    @Test
    void listingsAreBounded() {
        given(new Command.SendAll("q", Collections.nCopies(5_000, body(1_024))));

        for (ClientRequest request : List.of(BROWSE, SELECT)) {
            ProtocolResponse page = call(request);
            assertThat(page.messages().messages().size()).isEqualTo(4_096);
            assertThat(page.bodies().size()).isBetween(1_000, 1_025);
        }
    }

    @Test
    void administrativeCommandsAreAuditedWithTheirOutcome() {
        var audit = new ArrayList<String>();
        permissions = new ClientPermissions() {
            @Override
            public boolean allows(ClientRole role, String queue) {
                return true;
            }

            @Override
            public void audit(String action) {
                audit.add(action);
            }
        };

        call(at(0, 0, SEND, new Command.Purge("q"), new Command.Purge("missing")));

        assertThat(audit).containsExactly("Purge q", "Purge missing failed");
    }

    @Test
    void fetchesBeyondTheAllowanceOfARequestGetOneMessage() {
        given(new Command.SendAll("q", Collections.nCopies(5, body(1 << 20))));
        var take = new Command.Take("q", 10, CommandChecks.MAX_FETCH_BYTES);
        assertThat(service.estimateBytes(at(0, 0, take))).isGreaterThanOrEqualTo(1 << 20);
        submitted.clear();

        call(at(0, 0, take, take, take));

        assertThat(submitted)
                .map(CommandChecks::maxFetchMessages)
                .startsWith(10L)
                .endsWith(1L);
    }

    @Test
    void commandsBeyondTheLimitsAreRejected() {
        var largest = body(100);
        assertRejected(at(0, 0, new Command.Send("q", body(101))), Kind.TOO_LARGE);
        assertRejected(at(0, 0, new Command.SendAll("q", Collections.nCopies(5, largest))), Kind.TOO_LARGE);
        assertRejected(at(0, 0, new Command.Take("q", 2, 0)), Kind.MALFORMED);
        assertRejected(at(0, 0, new Command.Take("q", 2, CommandChecks.MAX_FETCH_BYTES + 1)), Kind.MALFORMED);
        assertRejected(at(0, 0, new ClientCommand(9, 1, 0, SEND)), Kind.MALFORMED);
        assertThat(call(at(0, 0, new Command.SendAll("q", Collections.nCopies(4, largest))))
                        .failures())
                .isEmpty();
    }

    @Test
    void rejectedCommandKeepsItsPositionAndARetryAppliesNothing() {
        permissions = (role, queue) -> queue.equals("q");

        assertThat(call(at(0, 0, SEND, new Command.Send("hidden", BODY), SEND)).results())
                .containsExactly(new Result.Sent(1, 1), null, new Result.Sent(2, 1));
        assertThat(call(at(2, 0, SEND)).results()).containsExactly(new Result.Sent(2, 1));
    }

    @Test
    void fencedAndResolvedPositionsAreNeverApplied() {
        call(at(0, 0, SEND));
        call(new Resolve(2, 1, List.of(new Resolve.Position(1, ClientRole.SEND, "q"))));
        call(at(1, 0, SEND));
        call(new Fence(2, 2, ClientRole.SEND, "q"));
        call(at(2, 0, SEND));

        assertThat(replica.queueStats("q").depth()).isEqualTo(1);
    }

    @Test
    void pipelinedRequestsWaitForTheirPredecessors() {
        var third = start(at(2, 2, SEND));
        var second = start(at(1, 1, SEND));
        assertThat(submitted).isEmpty();
        call(at(0, 0, SEND));

        assertThat(second.join().results()).containsExactly(new Result.Sent(2, 1));
        assertThat(third.join().results()).containsExactly(new Result.Sent(3, 1));
        call(at(0, 0, SEND));
        assertThat(start(at(3, 3, SEND)))
                .as("after a proxy has repeated the first request")
                .isDone();
    }

    @Test
    void requestWithoutItsPredecessorIsRejected() {
        call(at(0, 0, SEND));
        var orphan = start(new Apply(new CommandBatch(CommandCodec.LEVEL, new UUID(0, 2), 0, 2, List.of(SEND)), 1, 1));
        clock.advance(ofMillis(249));
        assertThat(orphan).isNotDone();
        clock.advance(ofMillis(1));

        assertThat(orphan.join().failures().get(0).kind()).isEqualTo(Kind.OUT_OF_ORDER);
        assertThat(submitted).hasSize(1);
    }

    @Test
    void messageSignalsOneClientAtATime() {
        var waits = List.of(start(AWAIT), start(AWAIT), start(AWAIT));
        given(SEND);
        assertThat(waits).map(Future::isDone).containsExactly(true, false, false);
        clock.advance(ofMillis(10));
        assertThat(waits).map(Future::isDone).containsExactly(true, true, false);

        call(at(0, 0, new Command.Take("q", 1)));
        assertThat(waits.get(2)).isNotDone();
        given(SEND);
        assertThat(waits.get(2)).as("the take has ended the second turn").isDone();
    }

    @Test
    void eachSendIsLeasedForTheLongestWaitingClient() {
        given(new Command.Configure("q", 0, 0));
        var waits = List.of(start(awaitLease(3)), start(awaitLease(4)));
        clock.advance(ofMillis(300));
        call(at(0, 0, SEND));

        assertThat(waits).map(Future::isDone).containsExactly(true, false);
        assertThat(waits.get(0).join().bodies()).hasSize(1);
        assertThat(waits.get(0).join().waitedMillis()).isEqualTo(300);
        assertThat(waits.get(0).join().secret()).isNotZero();
        given(SEND);
        assertThat(waits.get(1)).isDone();
    }

    /** Sends messages to one group, leases the first, and returns its ack. */
    private Ack leaseFirstOfGroup(int messages) {
        var grouped = new SendingCommand.OutgoingMessage(BODY.withHeaders(Map.of(ReservedHeaders.GROUP, "g")), -1, -1);
        given(new SendingCommand.SendEach("q", Collections.nCopies(messages, grouped)));
        return leaseNext();
    }

    /** Leases a message, and returns its ack. */
    private Ack leaseNext() {
        var leased = (Result.Leased) replica.submit(LEASE, 0).join();
        return TestCommands.ackOf("q", leased);
    }

    @Test
    @Tag("deterministic")
    void waitingLeaseJoinsTheAckThatUnblocksItsGroup() {
        Ack ack = leaseFirstOfGroup(2);
        var waiting = start(awaitLease(3));

        call(at(0, 0, ack));

        assertThat(entries).containsExactly(List.of(ack, LEASE));
        assertThat(waiting).isCompleted();
        assertThat(replica.queueStats("q").deliveries().leased()).isEqualTo(1);
    }

    @Test
    @Tag("deterministic")
    void ackWithNothingBehindItLeavesTheClientWaiting() {
        Ack ack = leaseFirstOfGroup(1);
        var waiting = start(awaitLease(3));

        call(at(0, 0, ack));

        assertThat(entries).containsExactly(List.of(ack));
        assertThat(waiting).isNotDone();
    }

    @ParameterizedTest
    @CsvSource({"PAUSED, 1", "DELAY, 60000", "MAX_DELIVERIES, 1"})
    void sendIsNotFollowedByALeaseWith(Setting setting, long value) {
        given(new Command.Configure("q", Map.of(setting, value)));
        start(awaitLease(3));
        call(at(0, 0, SEND));

        assertThat(submitted).noneMatch(Lease.class::isInstance);
    }

    static Stream<Arguments> waitsAndTheirEnds() {
        return Stream.of(new AwaitLease(3, 2, LEASE, 3_600_000), awaitDemand())
                .flatMap(request ->
                        Stream.of("timeout", "disconnection", "lost leader").map(end -> Arguments.of(request, end)));
    }

    @ParameterizedTest
    @MethodSource("waitsAndTheirEnds")
    void endedWaitLeasesNothing(ClientRequest request, String end) {
        var wait = start(request);
        switch (end) {
            case "timeout" -> clock.advance(ofSeconds(60));
            case "disconnection" -> disconnected.complete(null);
            default -> {
                replica.leaderless(true);
                clock.advance(ofMillis(100));
            }
        }

        assertThat(wait).isDone();
        given(SEND);
        clock.advance(ofMillis(1)); // a demand is served on the timer
        assertThat(submitted).containsExactly(SEND);
    }

    @Test
    void waitForAnOutcomeEndsAfterAMinute() {
        given(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 60_000L)), SEND);
        var wait = start(new GetOutcomes(List.of(new OutcomeLookup("q", 1)), 3_600_000));
        clock.advance(ofSeconds(59));
        assertThat(wait).isNotDone();
        clock.advance(ofSeconds(1));

        assertThat(wait.join().results()).containsExactly(new Result.LookedUp(List.of()));
    }

    @Test
    void waitForAnOutcomeRevealsNothingAfterItsTokenWasNarrowed() {
        given(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 60_000L)), SEND);
        var mayBrowse = new AtomicBoolean(true);
        permissions = (role, queue) -> mayBrowse.get();
        var wait = start(new GetOutcomes(List.of(new OutcomeLookup("q", 1)), 30_000));

        mayBrowse.set(false);
        given(new Command.Take("q", 1));
        clock.advance(ofSeconds(30));

        assertThat(wait.join().results()).isEmpty();
        assertThat(wait.join().failures().get(1).kind()).isEqualTo(ClientFailure.Kind.NOT_ALLOWED);
    }

    static Stream<Command> sendsThatNameASource() {
        var body = BODY.withHeaders(Map.of(ReservedHeaders.ORIGIN, "hidden 1 1 hidden"));
        var sends = List.of(new SendingCommand.TargetedSend("q", body));
        var ack = new SendingCommand.AckAndSend("q", 1, new Delivery(1, 1), sends);
        return Stream.of(
                new Command.Send("q", body),
                new Command.SendAll("q", List.of(body)),
                new SendingCommand.SendEach("q", List.of(sends.get(0).sending())),
                new SendingCommand.SendMany("q", sends),
                ack,
                new AckWithResults(ack, List.of(0), List.of(BODY)),
                new Redrive("dead", 1, true, "q", List.of(new Rewritten(1, 1, 1, body))),
                new DeliveryCommand.RequeueEdited("q", 1, body));
    }

    /** A redrive would move the message to its source. */
    @ParameterizedTest
    @MethodSource("sendsThatNameASource")
    void messageCannotNameASourceThatItsSenderMayNotSendTo(Command command) {
        permissions = (role, queue) -> !queue.equals("hidden");
        call(at(0, 0, command));

        assertThat(Origin.of(submitted.get(0).body(0).headers()).source()).isEqualTo("q");
    }

    @Test
    void sendsOfAnAckNeedTheRoleForTheirQueue() {
        permissions = (role, queue) -> queue.equals("q");
        var sends = List.of(new SendingCommand.TargetedSend("hidden", BODY));

        assertRejected(at(0, 0, new SendingCommand.AckAndSend("q", 1, new Delivery(1, 1), sends)), Kind.NOT_ALLOWED);
    }

    @Test
    void nodeThatRunsOutOfMemoryLetsTheClientRetry() {
        submitError = new OutOfMemoryError("Java heap space");

        assertRejected(at(0, 0, SEND), Kind.UNKNOWN);
    }

    /** The request is not at fault, and the server exits only for an error that is logged. */
    @Test
    void classThatCannotBeLoadedIsLoggedAndLetsTheClientRetry() {
        var missing = new NoClassDefFoundError("io/raftqueue/Missing");
        given(SEND);
        submitError = missing;
        unreadable = id -> {
            throw missing;
        };
        try (var log = new LoggedLines(Responses.class)) {
            assertRejected(at(0, 0, SEND), Kind.UNKNOWN);
            assertRejected(BROWSE, Kind.UNKNOWN);

            assertThat(log.causes()).containsExactly(missing, missing);
        }
    }

    @Test
    void forbiddenQueueOfASharedWaitIsRejectedAlone() {
        permissions = (role, queue) -> queue.equals("q");

        assertThat(call(new Await(List.of(new Watch("q", false), new Watch("hidden", false)), 1_000))
                        .failures())
                .containsOnlyKeys(2);
    }

    /** Each kind of fetch, with each request of a sender that can name its position. */
    static Stream<Arguments> fetchesAndRequestsOfASender() {
        List<ClientRequest> requests = List.of(
                at(0, 0, SEND),
                new Resolve(2, 1, List.of(new Resolve.Position(0, ClientRole.SEND, "q"))),
                new Fence(2, 1, ClientRole.SEND, "q"));
        return Stream.of(LEASE, new Command.Take("q", 1))
                .flatMap(fetch -> requests.stream().map(request -> Arguments.of(fetch, request)));
    }

    @ParameterizedTest
    @MethodSource("fetchesAndRequestsOfASender")
    @Tag("deterministic")
    void senderDoesNotGetTheMessagesOfAFetchAtItsPosition(Command fetch, ClientRequest request) {
        given(SEND);
        assertThat(callAs(ClientRole.RECEIVE, at(0, 0, fetch)).bodies()).hasSize(1);

        ProtocolResponse response = callAs(ClientRole.SEND, request);

        assertThat(response.bodies()).isEmpty();
        assertThat(response.secret()).isZero();
        assertThat(response.results()).containsExactly(new Result.Refused(Result.Refusal.REQUEST_OVER));
        var recovery = new Fence(2, 1, ClientRole.RECEIVE, "q");
        assertThat(callAs(ClientRole.RECEIVE, recovery).bodies()).hasSize(1);
    }

    @Test
    void leasedMessagesBeyondTheSizeOfAResponseAreReleased() {
        given(new Command.SendAll(
                "q", Collections.nCopies(100, BODY.withHeaders(Map.of("large", "x".repeat(60_000))))));

        ProtocolResponse response = call(at(0, 0, new Lease("q", 100, 1_000, 0, 7)));

        int delivered = ((Result.Leased) response.results().get(0)).count();
        assertThat(delivered).isBetween(1, 99).isEqualTo(response.bodies().size());
        assertThat(replica.state.messages("q", Set.of(StoredState.LEASED), 0, 100))
                .hasSize(delivered)
                .allMatch(message -> message.id() <= delivered);
    }

    @Test
    void unreadableBodyDoesNotLoseTheOtherMessagesOfATake() {
        given(SEND, SEND);
        unreadable = id -> id == 1;

        assertThat(call(at(0, 0, new Command.Take("q", 2, 1_000))).bodies())
                .map(ProtocolResponse.Body::body)
                .containsExactly(2L);
    }

    /** Sends and leases a message, and returns the command that acknowledges it with a result of this size. */
    private AckWithResults ackWithResult(int bytes) {
        given(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 60_000L)), SEND);
        return new AckWithResults(leaseNext(), List.of(0), List.of(body(bytes)));
    }

    @Test
    void resultBeyondTheLimitIsRejected() {
        assertRejected(at(0, 0, ackWithResult(101)), Kind.TOO_LARGE);
    }

    @Test
    void unreadableResultIsLeftToAnotherNode() {
        given(ackWithResult(1));
        unreadable = id -> true;

        assertRejected(OUTCOME, Kind.UNAVAILABLE);
    }

    @Test
    void resultsOfOneResponseAreBounded() {
        given(ackWithResult(60_000));

        assertThat(call(new GetOutcomes(Collections.nCopies(30, new OutcomeLookup("q", 1)), 0))
                        .bodies())
                .hasSize(18);
    }

    @Test
    void resultNeedsReceiveAndOutcomeNeedsBrowse() {
        AckWithResults ack = ackWithResult(1);
        var sends = List.of(new SendingCommand.TargetedSend("other", BODY));
        Command sending = ack.withAck(plain -> new SendingCommand.AckAndSend("q", 1, new Delivery(1, 1), sends));

        assertThat(callAs(ClientRole.SEND, at(0, 0, ack)).failures().get(0).text())
                .contains("role receive for queue q");
        assertThat(callAs(ClientRole.RECEIVE, at(0, 0, sending))
                        .failures()
                        .get(0)
                        .text())
                .contains("role send for queue other");
        assertThat(callAs(ClientRole.RECEIVE, at(0, 0, ack)).failures()).isEmpty();

        assertThat(callAs(ClientRole.BROWSE, OUTCOME).bodies()).hasSize(1);
        assertThat(callAs(ClientRole.RECEIVE, OUTCOME).bodies()).isEmpty();
        var lookups = List.of(new OutcomeLookup("q", 1), new OutcomeLookup("other", 1));
        ProtocolResponse mixed = callAs(ClientRole.BROWSE, new GetOutcomes(lookups, 1));
        assertThat(mixed.failures()).containsOnlyKeys(2);
        assertThat(mixed.results()).isEmpty();
    }

    private static MessageBody body(int bytes) {
        return new MessageBody(new byte[bytes], "", Map.of(), 0, null);
    }

    private static MessageBody text(String value) {
        return new MessageBody(value.getBytes(UTF_8), "", Map.of(), 0, null);
    }

    private StoredMessage deadLetter(String queue) {
        given(new Command.Send(queue, text("payload")));
        var leased =
                (Result.Leased) replica.submit(new Lease(queue, 1, 0, 0, 7), 0).join();
        given(TestCommands.nackOf(queue, leased, DeliveryCommand.NackType.REJECT, -1, text("error")));
        return replica.messages(queue, EnumSet.allOf(StoredState.class), leased.firstId(), 1)
                .join()
                .messages()
                .get(0);
    }

    private List<MessageBody> readOfFirstMessage(long bodyQueue, long body) {
        return call(new ClientRequest.Read("q", 1, bodyQueue, body)).bodies().stream()
                .map(found -> MessageCodec.decode(found.bytes()))
                .toList();
    }

    /** A client reads payloads and error texts one by one if a listing had no room for them. */
    @Test
    void readReturnsThePayloadOrTheErrorTextOfItsOwnMessageOnly() {
        StoredMessage own = deadLetter("q");

        assertThat(readOfFirstMessage(own.bodyQueue(), own.body())).containsExactly(text("payload"));
        assertThat(readOfFirstMessage(own.errorQueue(), own.errorBody())).containsExactly(text("error"));
        for (StoredMessage other : List.of(deadLetter("q"), deadLetter("other"))) {
            assertThat(readOfFirstMessage(other.bodyQueue(), other.body())).isEmpty();
            assertThat(readOfFirstMessage(other.errorQueue(), other.errorBody()))
                    .isEmpty();
        }
    }
}
