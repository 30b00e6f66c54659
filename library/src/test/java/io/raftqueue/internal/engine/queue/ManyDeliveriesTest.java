package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Delivery rules that only show at scale. The scripts cover the others. */
@Tag("slow")
class ManyDeliveriesTest {
    private static final MessageBody BODY = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
    private static final MessageBody GROUPED = BODY.withHeaders(Map.of(ReservedHeaders.GROUP, "g"));

    private final QueueState state = new QueueState();
    private long time;
    private int level = CommandCodec.LEVEL;

    /** Eight messages are in flight; each step acknowledges the oldest and leases the next. */
    @Test
    void eightWorkersOnAThousandGroupsAreAllBusyAndEachGroupIsInOrder() {
        int groups = 1_000;
        List<MessageBody> all = new ArrayList<>();
        for (int i = 0; i < 5 * groups; i++) {
            Map<String, String> group = Map.of(ReservedHeaders.GROUP, "customer-" + i % groups);
            all.add(new MessageBody(new byte[1], "text/plain", group, 0, null));
        }
        apply(new Command.SendAll("orders", all));
        Map<Long, Long> lastOfGroup = new HashMap<>();
        ArrayDeque<Result.Leased> inFlight = new ArrayDeque<>();
        for (int done = 0; done < all.size(); done++) {
            while (inFlight.size() < Math.min(8, all.size() - done)) {
                var next = lease(1);
                assertThat(next.count()).as("a free worker gets a message").isEqualTo(1);
                long group = (next.firstId() - 1) % groups;
                assertThat(inFlight).noneMatch(other -> (other.firstId() - 1) % groups == group);
                Long before = lastOfGroup.put(group, next.firstId());
                assertThat(next.firstId()).isEqualTo(before == null ? group + 1 : before + groups);
                inFlight.add(next);
            }
            apply(ackOf("orders", inFlight.remove()));
        }
        assertThat(state.stats("orders").deliveries().acked()).isEqualTo(all.size());
    }

    @Test
    void leasedMessagesHaveExactSizesWithAByteLimit() {
        int many = 20_000;
        MessageBody small = new MessageBody(new byte[10], "text/plain", Map.of(), 0, null);
        MessageBody large = new MessageBody(new byte[10_000], "text/plain", Map.of(), 0, null);
        List<MessageBody> all = new ArrayList<>();
        for (int i = 0; i < many; i++) {
            all.add(i % 20 == 0 ? large : small);
        }
        apply(new Command.Configure("orders", 0, 20_000_000));
        apply(new Command.SendAll("orders", all));
        var leased = lease(many);
        assertThat(leased.count()).isEqualTo(many);

        List<DeliveryCommand.Delivery> ofLarge = new ArrayList<>();
        for (int i = 0; i < many; i += 20) {
            ofLarge.add(new DeliveryCommand.Delivery(leased.firstId() + i, leased.entry()));
        }
        apply(new DeliveryCommand.Ack("orders", leased.queueUid(), ofLarge));

        assertThat(state.stats("orders").bytes()).isEqualTo(19_000 * 10);
        assertThat(QueueState.restore(state.snapshot()).stats("orders")).isEqualTo(state.stats("orders"));
    }

    /**
     * Nine in ten messages belong to a group and are therefore tracked. That must not let the queue exceed its limit.
     */
    @Test
    void messagesBetweenGroupedOnesKeepTheirSizeWhenLeased() {
        MessageBody large = new MessageBody(new byte[1_000], "text/plain", Map.of(), 0, null);
        List<MessageBody> all = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            all.add(i % 10 == 0 ? large : GROUPED);
        }
        long bytes = 1_000 * 1_000 + 9_000;
        apply(new Command.SendAll("orders", all));
        while (state.stats("orders").deliveries().leased() < 1_001) {
            apply(new DeliveryCommand.Lease("orders", 1, 0, 0, 7));
        }
        assertThat(state.stats("orders").bytes()).isEqualTo(bytes);
        assertThat(QueueState.restore(state.snapshot()).stats("orders")).isEqualTo(state.stats("orders"));
        apply(new Command.Configure("orders", 0, bytes));
        assertThat(apply(new Command.Send("orders", large))).isEqualTo(new Result.Refused(Result.Refusal.QUEUE_FULL));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void expiredMessagesAreNeverDeliveredDuringMassExpiry(long keep) {
        apply(new Command.Configure("orders", Map.of(Setting.TIME_TO_LIVE, 1_000L, Setting.KEEP_EXPIRED, keep)));
        apply(new Command.SendAll("orders", Collections.nCopies(25_000, BODY)));
        apply(sendCopies("orders", 25_000, new OutgoingMessage(BODY, -1, 999)));
        apply(new SendingCommand.SendEach("orders", List.of(new OutgoingMessage(BODY, -1, 0))));
        time = 1_000;

        List<Long> received = new ArrayList<>();
        for (int round = 1; state.findDueQueue(time) != null; round++) {
            var taken = (Result.Taken) apply(new Command.Take("orders", 1));
            var leased = lease(1);
            received.addAll(Collections.nCopies(taken.count(), taken.firstId()));
            received.addAll(Collections.nCopies(leased.count(), leased.firstId()));
            assertThat(round).as("the loop terminates").isLessThanOrEqualTo(8);
        }
        assertThat(received).containsExactly(50_001L);
        ReplicatedQueueStats.Deliveries stats = state.stats("orders").deliveries();
        assertThat(keep == 1 ? stats.dead() : stats.expired()).isEqualTo(50_000);
    }

    /** Each expiry takes a microsecond or two, and delays heartbeats meanwhile. */
    @Test
    void oneEntryOfLevel7ExpiresAtMostTenThousandDelaysAcrossQueues() {
        level = CommandCodec.LEVEL_7;
        for (int queue = 1; queue <= 3; queue++) {
            var delayed = Collections.nCopies(8_000, new OutgoingMessage(BODY, 1_000, -1));
            apply(new SendingCommand.SendEach("q" + queue, delayed));
        }
        time = 1_000;
        for (int entry = 1; entry <= 3; entry++) {
            assertThat(state.findDueQueue(time)).isNotNull();
            apply(new DeliveryCommand.PassTime("q1"));
            assertThat(state.allStats().stream()
                            .mapToLong(ReplicatedQueueStats::depth)
                            .sum())
                    .isEqualTo(Math.min(24_000, 10_000 * entry));
            assertThat(state.stats("q1").depth())
                    .as("in the order of their names")
                    .isEqualTo(8_000);
        }
        assertThat(state.findDueQueue(time)).isNull();
    }

    /** A queue-level TTL has no per-message cost. */
    @Test
    void aMillionMessagesWithTheQueuesTimeToLiveTakeAFewKilobytesAndExpireInTime() {
        apply(new Command.Configure("orders", Map.of(Setting.TIME_TO_LIVE, 100_000L)));
        for (int i = 0; i < 1_000; i++) {
            time += 100;
            apply(new Command.SendAll("orders", Collections.nCopies(1_000, BODY)));
        }
        assertThat(state.snapshot().length).isLessThan(8_192);

        for (int step = 1; step <= 1_000; step++) {
            time += 100;
            apply(new DeliveryCommand.PassTime("orders"));
            long early = 1_000L * step;
            assertThat(state.stats("orders").deliveries().expired())
                    .as("at %d: at most a hundredth of the TTL late", time)
                    .isBetween(early - 10_000, early);
            assertThat(state.nextDue()).isGreaterThan(time);
        }
        time += 1_000;
        apply(new DeliveryCommand.PassTime("orders"));
        assertThat(state.stats("orders").depth()).isZero();
        assertThat(state.nextDue()).isEqualTo(Long.MAX_VALUE);
    }

    /** Old messages without a TTL wait at the head, as they do after an operator sets a TTL on a long queue. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void expiryBehindOldMessagesDoesNotStallTheNode(long keep) {
        List<MessageBody> mixed = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            mixed.add(BODY);
            if (keep == 0) {
                mixed.add(GROUPED); // so that no two ungrouped messages are adjacent
            }
        }
        apply(new Command.Configure("orders", 0, 1L << 40));
        apply(new Command.SendAll("orders", Collections.nCopies(40_000, BODY)));
        apply(new Command.Configure("orders", Map.of(Setting.TIME_TO_LIVE, 1_000L, Setting.KEEP_EXPIRED, keep)));
        apply(new Command.SendAll("orders", mixed));
        time = 1_000;

        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long maxDuration = 0;
        while (state.findDueQueue(time) != null) {
            long before = threads.getCurrentThreadCpuTime(); // CPU time is barely affected by other load on the machine
            apply(new DeliveryCommand.PassTime("orders"));
            maxDuration = Math.max(maxDuration, threads.getCurrentThreadCpuTime() - before);
        }
        assertThat(state.stats("orders").depth()).isEqualTo(40_000);
        assertThat(Duration.ofNanos(maxDuration)).as("the slowest entry").isLessThan(Duration.ofMillis(200));
    }

    /**
     * Waiting messages in a range take no heap, but dead letters do, and a node whose heap they fill cannot restart.
     */
    @Test
    void atMostAHundredThousandUntrackedMessagesAreDeadLetteredOnExpiry() {
        apply(new Command.Configure("orders", Map.of(Setting.TIME_TO_LIVE, 1_000L)));
        apply(new Command.SendAll("orders", Collections.nCopies(150_000, BODY)));
        apply(new Command.Configure("orders", Map.of(Setting.KEEP_EXPIRED, 1L)));
        time = 1_000;
        while (state.findDueQueue(time) != null) {
            apply(new DeliveryCommand.PassTime("orders"));
        }
        ReplicatedQueueStats.Deliveries stats = state.stats("orders").deliveries();
        assertThat(stats.dead()).isEqualTo(100_000);
        assertThat(stats.expired()).isEqualTo(50_000);
    }

    /** The entry expires ten thousand delays in another queue, so it does not reach the expired head of this one. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void takeSkipsAnExpiredHeadDuringMassExpiryInAnotherQueue(long keep) {
        apply(sendCopies("a", 10_000, new OutgoingMessage(BODY, 1_000, -1)));
        apply(new Command.Configure("b", Map.of(Setting.TIME_TO_LIVE, 1_000L, Setting.KEEP_EXPIRED, keep)));
        apply(new Command.Send("b", BODY));
        apply(new Command.Configure("b", Map.of(Setting.TIME_TO_LIVE, 0L)));
        apply(new Command.Send("b", BODY));
        time = 1_000;

        var taken = (Result.Taken) apply(new Command.Take("b", 1));
        assertThat(taken.count()).as("the second message is ready").isEqualTo(1);
        assertThat(taken.firstId()).isEqualTo(2);
    }

    /** The metadata of taken messages is retained in case they are returned. */
    @Test
    void emptyQueuesStaySmallAfterManyTakes() {
        for (int i = 0; i < 300; i++) {
            takeThousandThatExpire("q" + i);
        }
        assertThat(state.snapshot().length).isLessThan(1_000_000);
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
        assertThat(expiresWhenReturned("q299", 1)).isTrue();
    }

    /** 64 callers may each hold a thousand messages, from any queue. */
    @Test
    void messagesHeldByManyCallersKeepTheirTtl() {
        for (int i = 0; i < 64; i++) {
            takeThousandThatExpire("q" + i % 16);
        }
        assertThat(expiresWhenReturned("q0", 1)).isTrue();
    }

    @Test
    void busyQueueDoesNotEvictRecordsOfAnother() {
        takeThousandThatExpire("quiet");
        for (int i = 0; i < 100; i++) {
            takeThousandThatExpire("busy");
        }
        QueueState restored = QueueState.restore(state.snapshot());
        assertThat(restored.hash()).isEqualTo(state.hash());
        assertThat(expiresWhenReturned("quiet", 1)).isTrue();
        assertThat(expiresWhenReturned("busy", 99_001)).isTrue();
    }

    /** Messages of a purged or deleted queue cannot be returned, so their records are freed. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void recordsOfUnreturnableMessagesAreFreed(boolean purged) {
        // Equal metadata of adjacent messages is stored once, so make it differ.
        List<OutgoingMessage> sends = LongStream.range(0, 1_000)
                .mapToObj(i -> new OutgoingMessage(BODY, -1, 1_000 + i % 2))
                .toList();
        apply(new SendingCommand.SendEach("q", sends));
        assertThat(((Result.Taken) apply(new Command.Take("q", 1_000))).count()).isEqualTo(1_000);
        int before = state.snapshot().length;
        apply(purged ? new Command.Purge("q") : new Command.DeleteQueue("q"));
        assertThat(state.snapshot().length).isLessThan(before - 4_000);
    }

    private void takeThousandThatExpire(String queue) {
        apply(new Command.Configure(queue, Map.of(Setting.TIME_TO_LIVE, 1_000L)));
        apply(new Command.SendAll(queue, Collections.nCopies(1_000, BODY)));
        assertThat(((Result.Taken) apply(new Command.Take(queue, 1_000))).count())
                .isEqualTo(1_000);
    }

    private boolean expiresWhenReturned(String queue, long id) {
        long uid = Objects.requireNonNull(state.stats(queue)).uid();
        assertThat(apply(new Command.PutBack(queue, uid, List.of(new Command.Returned(id, BODY)))))
                .isEqualTo(new Result.PutBack(1));
        boolean expires = state.nextDue() == 1_000;
        apply(new Command.Take(queue, 1));
        return expires;
    }

    @Test
    void ackWithSendsCanBeRetriedForTwentyMinutesUnderLoad() {
        int many = 30_000;
        List<SendingCommand.TargetedSend> sends =
                List.of(new SendingCommand.TargetedSend("mails", new OutgoingMessage(BODY, -1, -1)));
        apply(new Command.SendAll("orders", Collections.nCopies(many, BODY)));
        var leased = lease(many);
        List<Command> acks = deliveries(leased).stream()
                .map(delivery -> (Command) new SendingCommand.AckAndSend("orders", leased.queueUid(), delivery, sends))
                .toList();
        for (Command ack : acks) {
            apply(ack);
        }
        time = 60_000;
        apply(new DeliveryCommand.PassTime("orders"));
        time = 1_200_000;
        assertThat(apply(acks.get(0))).isEqualTo(new Result.SentEach(List.of(1L)));
        int full = state.snapshot().length;
        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());

        time = 1_320_000;
        for (int entry = 0; entry < 10; entry++) {
            apply(new DeliveryCommand.PassTime("orders"));
        }
        assertThat(state.snapshot().length).as("old records are evicted").isLessThan(full * 3 / 4);
        assertThat(apply(acks.get(many - 1))).isEqualTo(new Result.SentEach(List.of((long) many)));
    }

    @Test
    void backoffDoublesUntilTheTwentiethFailureDeadLetters() {
        apply(new Command.SendAll("orders", Collections.nCopies(50, BODY)));
        long maxDuration = 1_000;
        for (int delivery = 1; delivery < 20; delivery++) {
            failAll();
            List<Long> waits = state.messages("orders", Set.of(StoredState.DELAYED), 0, 50).stream()
                    .map(message -> message.until() - time)
                    .toList();
            assertThat(waits).hasSize(50).allMatch(inTheLastQuarterOf(maxDuration));
            assertThat(Set.copyOf(waits)).as("retries are jittered").hasSizeGreaterThan(10);
            time += maxDuration;
            maxDuration = Math.min(2 * maxDuration, 300_000);
        }
        failAll();
        assertThat(state.messages("orders", StoredState.DEAD, 0, 100))
                .hasSize(50)
                .allMatch(message -> message.state() == StoredState.FAILED && message.deliveries() == 20);
    }

    private static Predicate<Long> inTheLastQuarterOf(long maxDuration) {
        return wait -> wait > maxDuration * 3 / 4 - 1 && wait <= maxDuration;
    }

    private void failAll() {
        var leased = lease(50);
        assertThat(leased.count()).isEqualTo(50);
        apply(nackOf("orders", leased, DeliveryCommand.NackType.RETRY, -1, null));
    }

    private Result.Leased lease(int max) {
        return (Result.Leased) apply(new DeliveryCommand.Lease("orders", max, 0, 0, 7));
    }

    private Result apply(Command command) {
        return applyNext(state, time, command, level, Changes.NONE);
    }
}
