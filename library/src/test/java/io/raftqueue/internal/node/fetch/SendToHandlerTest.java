package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.clients.ClientService;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Counts the commits from a send to a consumer that waits on the same member. Early leases stay within the memory
 * limit.
 */
@Tag("deterministic")
class SendToHandlerTest {
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);
    private static final int MEMORY_LIMIT = 1 << 20;
    private static final int LARGE_BYTES = 200_000;
    private static final MessageBody BODY = new MessageBody(new byte[100], "", Map.of("type", "paid"), 0, null);
    private static final Command SEND = new Command.Send("orders", BODY);

    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock(0);
    private final EntryLog log = new EntryLog(clock);
    private final ClientService service =
            new ClientService(log, log, options, clock.newSteppedScheduler(), Runnable::run);
    private LocalConsumers consumers = newConsumers(100);
    private long sessions;

    @BeforeEach
    void createQueue() {
        configure(Map.of(Setting.MAX_MESSAGES, 10_000L));
    }

    static Stream<Command> sends() {
        var sending = new OutgoingMessage(BODY, 0, -1);
        return Stream.of(
                SEND,
                new Command.SendAll("orders", List.of(BODY, BODY)),
                new SendingCommand.SendEach("orders", List.of(new OutgoingMessage(BODY, 5_000, -1), sending)),
                new SendingCommand.SendMany(
                        "other", List.of(new TargetedSend("other", sending), new TargetedSend("orders", sending))));
    }

    @ParameterizedTest
    @MethodSource("sends")
    void everyKindOfSendReachesACallerAfterOneCommit(Command send) {
        var caller = lease("orders");
        assertThat(log.uncommitted).as("waiting writes nothing").isEmpty();

        submit(send);

        assertThat(commitsUntil(caller)).isEqualTo(1);
        assertThat(caller.join()).hasSize(1);
        assertThat(consumers.memory.used()).isZero();
    }

    @Test
    void sendOfAnAckReachesACallerAfterOneCommit() {
        log.applyForOtherMember(new Command.Send("first", BODY));
        var leased = (Result.Leased) log.applyForOtherMember(new Lease("first", 1, 0, 0, 7));
        var caller = lease("orders");

        submit(new SendingCommand.AckAndSend(
                "first", leased.queueUid(), deliveryOf(leased), List.of(new TargetedSend("orders", BODY))));

        assertThat(commitsUntil(caller)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"false,true", "true,false", "true,true"})
    void clientsSendAndWaitLikeCallers(boolean clientSends, boolean clientWaits) {
        CompletableFuture<?> waiter = clientWaits ? leaseAsClient("orders") : lease("orders");

        if (clientSends) {
            sendAsClient(SEND);
        } else {
            submit(SEND);
        }

        assertThat(commitsUntil(waiter)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void firstMessageOfANewQueueTakesOneCommit(boolean clientWaits) {
        CompletableFuture<?> waiter = clientWaits ? leaseAsClient("new") : lease("new");

        submit(new Command.Send("new", BODY));

        assertThat(commitsUntil(waiter)).isEqualTo(1);
    }

    @Test
    void firstMessageOfANewQueueIsLeasedForTheDemandOfAClient() {
        var demand =
                new Demand(1, new ClientRequest.Watch("new", true), new Lease("new", 1, 0, 0, 7), Demand.UNLIMITED);
        var poll = request(new ClientRequest.AwaitDemand(
                1, new ClientRequest.PollId(++sessions, 2), 0, List.of(demand), List.of(), 10_000));

        submit(new Command.Send("new", BODY));

        assertThat(commitsUntil(poll)).isEqualTo(1);
        assertThat(log.queueStats("new").deliveries().leased()).isEqualTo(1);
    }

    @Test
    void topicReachesItsMatchingSubscribersAfterOneCommit() {
        subscribe(subscriber("a", "paid"), subscriber("b", "paid"), subscriber("c", "paid"), subscriber("d", "lost"));
        var waiters = CompletableFuture.allOf(lease("a"), lease("b"), leaseAsClient("c"));
        var unmatched = lease("d");

        sendAsClient(new Command.Send("events", BODY));

        assertThat(uncommittedLeases()).containsExactlyInAnyOrder("a", "b", "c");
        assertThat(commitsUntil(waiters)).isEqualTo(1);
        assertThat(unmatched).isNotDone();
    }

    @ParameterizedTest
    @CsvSource({"PAUSED,1", "DELAY,1000", "MAX_LEASED,5", "TENANT_MAX_LEASED,5", "MAX_DELIVERIES,1", "MAX_DELIVERIES,3"
    })
    void someSettingsExcludeEarlyLeases(Setting setting, long value) {
        configure(Map.of(setting, value));
        lease("orders");
        leaseAsClient("orders");

        submit(SEND);
        submit(SEND);

        assertThat(uncommittedLeases()).isEmpty();
    }

    @Test
    void delayedSendGetsNoLease() {
        lease("orders");

        submit(new SendingCommand.SendEach("orders", List.of(new OutgoingMessage(BODY, 5_000, -1))));

        assertThat(uncommittedLeases()).isEmpty();
    }

    @Test
    void sendThatWaitsForAnUpgradeGetsNoLease() {
        log.formatLevel(CommandCodec.LEVEL_7 - 1);
        lease("orders");

        submit(new SendingCommand.SendMany("orders", List.of(new TargetedSend("orders", BODY))));

        assertThat(uncommittedLeases()).isEmpty();
    }

    @Test
    void takeIsNotEarlyAndKeepsItsTurn() {
        var taker = enter("orders", FetchMode.TAKE, 1);
        var leaser = lease("orders");

        submit(SEND);

        assertThat(commitsUntil(taker)).isEqualTo(2);
        assertThat(leaser).isNotDone();
    }

    @Test
    void callerKeepsWaitingIfItsLeaseFindsNothing() {
        var caller = lease("orders");
        submit(SEND);
        List<Submission> entry = log.uncommitted.remove();
        entry.get(0).fail(new NoLeaderException("refused"));
        log.uncommitted.add(entry.subList(1, 2));

        log.commit();

        assertThat(caller).isNotDone();
        assertThat(log.uncommitted).isEmpty();
        assertThat(consumers.memory.used()).isZero();
        submit(SEND);
        assertThat(commitsUntil(caller)).isEqualTo(1);
    }

    @Test
    void callerKeepsWaitingIfTheWholeEntryFails() {
        var caller = lease("orders");
        submit(SEND);

        log.uncommitted.remove().forEach(call -> call.fail(new NoLeaderException("no leader took it")));
        clock.advance(Duration.ofSeconds(1));

        assertThat(caller).isNotDone();
        assertThat(log.uncommitted).isEmpty();
        log.applyForOtherMember(SEND);
        assertThat(commitsUntil(caller)).isEqualTo(1);
    }

    @Test
    void memoryIsReservedForTheIncomingMessages() {
        var caller = enter("orders", FetchMode.LEASE, 3);

        submit(new Command.SendAll("orders", List.of(BODY, BODY, BODY)));

        assertThat(consumers.memory.used()).isGreaterThanOrEqualTo(300);
        assertThat(commitsUntil(caller)).isEqualTo(1);
        assertThat(caller.join()).hasSize(3);
    }

    @Test
    void eachSendInFlightHasItsOwnLeaseUpToALimit() {
        var callers = Stream.generate(() -> lease("orders")).limit(100).toList();

        for (int i = 0; i < 100; i++) {
            submit(SEND);
        }

        assertThat(uncommittedLeases()).hasSize(WaitingCallers.MAX_EARLY_LEASES);
        for (int i = 0; i < WaitingCallers.MAX_EARLY_LEASES; i++) {
            assertThat(commitsUntil(callers.get(i))).isEqualTo(1);
        }
        commitsUntil(callers.get(99));
    }

    @Test
    void oneLeaseServesAllSendsOfItsEntryThatItHasRoomFor() {
        var first = enter("orders", FetchMode.LEASE, 4);
        var second = enter("orders", FetchMode.LEASE, 4);
        var spare = enter("orders", FetchMode.LEASE, 4);

        log.linger(() -> Stream.generate(() -> SEND).limit(6).forEach(this::submit));

        assertThat(uncommittedLeases()).hasSize(2);
        assertThat(commitsUntil(second)).isEqualTo(1);
        assertThat(first.join()).hasSize(4);
        assertThat(second.join()).hasSize(2);
        submit(SEND);
        assertThat(commitsUntil(spare)).isEqualTo(1);
    }

    @Test
    void onlySendsAndAcksOvertakeAnEarlyLease() {
        var caller = enter("orders", FetchMode.LEASE, 4);

        log.linger(() -> {
            submit(SEND);
            submit(SEND);
            submit(new Command.Purge("orders"));
            submit(SEND);
        });

        assertThat(commitsUntil(caller)).isEqualTo(1);
        assertThat(caller.join()).extracting(FetchedMessage::id).containsExactly(1L, 2L);
    }

    @Test
    void callersAndClientsTakeTurns() {
        List<CompletableFuture<?>> callers = new ArrayList<>();
        List<CompletableFuture<?>> clients = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            callers.add(lease("orders"));
            clients.add(leaseAsClient("orders"));
        }

        for (int i = 0; i < 6; i++) {
            submit(SEND);
            log.commit();
        }

        assertThat(callers).filteredOn(CompletableFuture::isDone).hasSize(3);
        assertThat(clients).filteredOn(CompletableFuture::isDone).hasSize(3);
    }

    @Test
    void leaseBehindASmallSendReservesForALargeMessageBeforeIt() {
        List<Runnable> handovers = subscribeBusyCallers();

        submit(new Command.Send("events", body(LARGE_BYTES)));
        submit(new Command.Send("events", body(100)));
        log.commitAll();

        assertThat(handovers).isNotEmpty();
        assertThat(consumers.memory.used()).isLessThanOrEqualTo(MEMORY_LIMIT);
    }

    @Test
    void largeSendDoesNotOvertakeALeaseThatReservedForASmallOne() {
        List<Runnable> handovers = subscribeBusyCallers();
        log.linger(() -> {
            submit(new Command.Send("events", body(100)));
            submit(new Command.Send("events", body(LARGE_BYTES)));
        });

        List<Submission> entry = log.uncommitted.remove();
        entry.get(0).fail(new NoLeaderException("refused"));
        log.uncommitted.add(entry.subList(1, entry.size()));
        log.commitAll();

        assertThat(handovers).isNotEmpty();
        assertThat(consumers.memory.used()).isLessThanOrEqualTo(MEMORY_LIMIT);
    }

    private LocalConsumers newConsumers(int maxMessageBytes) {
        return log.newConsumers(clock.newSteppedScheduler(), Runnable::run, maxMessageBytes, MEMORY_LIMIT);
    }

    private int commitsUntil(CompletableFuture<?> waiter) {
        int commits = 0;
        for (; !waiter.isDone(); commits++) {
            log.commit();
        }
        assertThat(waiter).isCompleted();
        return commits;
    }

    private List<String> uncommittedLeases() {
        return log.uncommitted.stream()
                .flatMap(List::stream)
                .map(call -> call.command().unwrap())
                .filter(Lease.class::isInstance)
                .map(Command::queue)
                .toList();
    }

    private static Delivery deliveryOf(Result.Leased leased) {
        return new Delivery(leased.firstId(), leased.entry());
    }

    private void configure(Map<Setting, Long> settings) {
        log.applyForOtherMember(new Command.Configure("orders", settings));
    }

    private void subscribe(Subscriber... subscribers) {
        log.applyForOtherMember(new Subscribe("events", List.of(subscribers), false, 0));
    }

    private static Subscriber subscriber(String queue, String type) {
        var term = new HeaderFilter.Term("type", HeaderFilter.Match.EQUALS, type);
        return new Subscriber(queue, new HeaderFilter(List.of(term)), false);
    }

    private void submit(Command command) {
        var unused = log.submit(command, clock.nanoTime() + HOUR);
    }

    private Caller<List<FetchedMessage>> lease(String queue) {
        return enter(queue, FetchMode.LEASE, 1);
    }

    private Caller<List<FetchedMessage>> enter(String queue, FetchMode mode, int max) {
        var caller = new Caller<List<FetchedMessage>>(new Lifecycle(), max, HOUR, Runnable::run, messages -> messages);
        consumers.enter(queue, mode, caller, HOUR);
        return caller;
    }

    private CompletableFuture<byte[]> leaseAsClient(String queue) {
        return request(new ClientRequest.AwaitLease(++sessions, 2, new Lease(queue, 1, 0, 0, 7), 10_000));
    }

    private void sendAsClient(Command send) {
        var batch = new CommandBatch(CommandCodec.LEVEL, new UUID(0, ++sessions), 0, 1, List.of(send));
        var unused = request(new ClientRequest.Apply(batch, 0, 0));
    }

    private CompletableFuture<byte[]> request(ClientRequest request) {
        return service.respond(
                new ClientRequest.Envelope(ClientRequest.VERSION, null, request),
                CommandCodec.LEVEL,
                (role, queue) -> true,
                new CompletableFuture<>());
    }

    /** Lets a caller wait on each of 50 subscribers of a topic. Returns the handovers that their threads have yet to run. */
    private List<Runnable> subscribeBusyCallers() {
        consumers = newConsumers(LARGE_BYTES);
        Subscriber[] subscribers = IntStream.range(10, 60)
                .mapToObj(i -> new Subscriber("q" + i, HeaderFilter.ALL, false))
                .toArray(Subscriber[]::new);
        subscribe(subscribers);
        List<Runnable> handovers = new ArrayList<>();
        for (Subscriber each : subscribers) {
            var caller = new Caller<List<FetchedMessage>>(new Lifecycle(), 1, HOUR, handovers::add, all -> all);
            consumers.enter(each.queue(), FetchMode.LEASE, caller, HOUR);
        }
        return handovers;
    }

    private static MessageBody body(int bytes) {
        return new MessageBody(new byte[bytes], "", Map.of(), 0, null);
    }
}
