package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.engine.queue.HeapUsage;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoreProgress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class HeapCapacityTest extends SmallHeapFixture {
    @Test
    void delayedMessagesAreBoundedByHeap() {
        assertThat(fillWithDelayed("q")).isBetween(12_000, 50_000);
        assertThat(isRejected(sendDelayed())).isTrue();
        assertThat(isRejected(new Command.Send("q", GROUPED))).isTrue();
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
        assertThat(isRejected(new Command.Take("q", 1))).isFalse();
        assertThat(isRejected(lease())).isFalse();

        apply(new Command.Configure("q", Map.of(Setting.DELAY, 1_000L)));
        assertThat(isRejected(new Command.Send("q", PLAIN))).isTrue();

        apply(new Command.Purge("q"));
        while (state.findDueQueue(time) != null) {
            apply(new DeliveryCommand.PassTime("q"));
        }
        assertThat(isRejected(sendDelayed())).isFalse();
    }

    @Test
    void outcomesTakeWhatTheOtherStateLeavesAndRejectNothing() {
        assertThat(capacity.outcomeLimit(0)).isEqualTo(600_000 / 8);
        retainedHeap = 520_000;
        assertThat(capacity.outcomeLimit(30_000)).isEqualTo(600_000 / 16);
        retainedHeap = 0;

        for (String queue : List.of("q", "r", "s", "t")) {
            fillWithDelayed(queue);
        }
        assertThat(capacity.outcomeLimit(0)).isEqualTo(600_000 / 64);
        var ack = new DeliveryCommand.Ack("q", 1, List.of(new DeliveryCommand.Delivery(1, 1)));
        assertThat(isRejected(new AckWithResults(ack, List.of(0), List.of(GROUPED))))
                .isFalse();
    }

    @Test
    void heapThatTheApplicationFillsRejectsOnlyWhatWouldGrow() {
        retainedHeap = 520_000;
        assertThat(isRejected(sendDelayed())).as("with a negligible state").isFalse();

        apply(delayed("q", 3_000));
        apply(new Command.Send("q", PLAIN));
        assertThat(isRejected(sendDelayed())).isTrue();
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
        assertThat(isRejected(lease())).isFalse();

        retainedHeap = 500_000;
        assertThat(isRejected(sendDelayed())).isFalse();
    }

    @Test
    void emptyQueuesAreNoReasonToRefuseInAHeapThatTheApplicationFills() {
        IntStream.range(0, 20).forEach(queue -> apply(new Command.Configure("q" + queue, 0, 0)));
        capacity.setLogIndexBytes(30_000);
        retainedHeap = 520_000;

        assertThat(rejection(keyed("q0", 0))).isNull();
    }

    @Test
    void newQueuesLeaveRoomForTheLeasesOfAQueueWithDeadLetters() {
        capacity = new HeapCapacity(new HeapBudget(4 << 20), new QueueUsages(() -> this.state), () -> 0);
        fail("q", NackType.REJECT);
        apply(new Command.Send("q", PLAIN));

        for (int queue = 0; !isRejected(new Command.Send("q" + queue, PLAIN)); queue++) {
            apply(new Command.Send("q" + queue, PLAIN));
            capacity.setLogIndexBytes(1_000L * queue);
        }

        assertThat(rejection(lease())).isNull();
    }

    @Test
    void aTenantThatHoldsNothingIsNeverBlamed() {
        fillWithTenant("large", 100);

        for (int count = 1; count < 3_000; count += 7) {
            RaftQueueException refusal = rejection(sendAs("new", count));
            assertThat(refusal == null ? null : refusal.errorCause().tenant())
                    .as("%d messages", count)
                    .isNull();
        }
    }

    @Test
    void memoryThatTheApplicationHasReleasedIsCollectedBeforeARejection() {
        apply(delayed("q", 3_000));
        garbage = 520_000;
        assertThat(isRejected(sendDelayed())).isFalse();

        garbage = 520_000;
        assertThat(isRejected(sendDelayed()))
                .as("until the next collection is due")
                .isTrue();
    }

    @Test
    void limitedNodeBehavesAsOnASmallerHeap() {
        var whole = new HeapBudget(1L << 30);
        long free = whole.free();
        capacity = new HeapCapacity(whole.limitedTo(600_000), new QueueUsages(() -> this.state), () -> 0);

        assertThat(fillWithDelayed("q")).isBetween(12_000, 50_000);

        assertThat(whole.free()).as("what is left for other nodes").isLessThan(free - 290_000);
    }

    /** Otherwise several concurrent large batches would each be admitted. */
    @Test
    void inFlightCommandsCountTowardCapacity() {
        Command half = delayed("q", 6_000);
        Growth growth = Growth.of(half, state::stats);
        assertThat(isRejected(half)).isFalse();
        capacity.reserve(growth);
        assertThat(isRejected(half)).isTrue();

        capacity.release(growth);
        assertThat(isRejected(half)).isFalse();
    }

    @Test
    void idempotencyKeysStopOnlyTheirQueue() {
        assertThat(applyUntilRejected(n -> keyed("q", n))).isBetween(3_000, 8_000);
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
        assertThat(isRejected(delayed("q", 3)))
                .as("delayed messages that take more than a key")
                .isTrue();
        assertThat(isRejected(lease())).isFalse();
        assertUnharmed("healthy");
    }

    @Test
    void remindersStopOnlyTheirQueue() {
        fillWithDelayed("q");

        assertThat(capacity.refusesSends("q")).isTrue();
        assertThat(capacity.refusesLeases("q")).isFalse();
        assertThat(rejection(sendDelayed())).hasMessageContainingAll("queue q has used up its share", "more heap");
        assertUnharmed("healthy");
    }

    @Test
    void largeTenantsAreRejectedFirst() {
        fillWithTenant("large", 100);
        fillWithTenant("large", 1);
        assertThat(rejection(sendAs("large", 1)))
                .hasMessageContainingAll("tenant large of queue q has used up", "purge");
        assertThat(isRejected(sendAs("small", 100))).isFalse();
        assertThat(isRejected(sendDelayed())).as("without a tenant").isFalse();

        assertThat(fillWithTenant("second", 10)).isGreaterThan(100);
        assertThat(isRejected(sendAs("small", 1))).isFalse();
        assertThat(isRejected(lease())).isFalse();
        var followUp = new SendingCommand.TargetedSend("q", ofTenant("large"));
        assertThat(isRejected(ackAndSend(List.of(followUp))))
                .as("its workers go on")
                .isFalse();
        assertUnharmed("healthy");

        apply(new PurgeTenant("q", "large", Long.MAX_VALUE, PurgeTenant.MAX_MESSAGES));
        assertThat(isRejected(sendAs("large", 1))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_000})
    void onlyTheTenantWhoseBatchWasRefusedIsReported(int batchSize) {
        apply(sendAs("small", 1));
        fillWithTenant("large", batchSize);

        assertThat(rejection(sendAs("large", batchSize))).hasMessageContaining("tenant large of queue q has used up");
        assertThat(capacity.refusesSends("q", "large")).isTrue();
        assertThat(capacity.refusesSends("q", "small")).isFalse();

        apply(new PurgeTenant("q", "large", Long.MAX_VALUE, PurgeTenant.MAX_MESSAGES));
        capacity.refresh();
        assertThat(capacity.refusesSends("q", "large")).isFalse();
    }

    /** The untracked messages can neither be leased in the turns of tenants, nor hold them up. */
    @Test
    void tenantsAreServedWhileUntrackedMessagesAreRefused() {
        var delayed = new SendingCommand.OutgoingMessage(ofTenant("small").message(), 1_000, -1);
        apply(sendCopies("q", 20, delayed));
        failUntilRejected("q", NackType.REJECT);
        apply(new Command.SendAll("q", Collections.nCopies(1_000, PLAIN)));
        time = 1_000;
        apply(new DeliveryCommand.PassTime("q"));

        var lease = new DeliveryCommand.Lease("q", 8, 0, 0, 7, null, true, 0);
        for (int request = 1; request <= 3; request++) {
            Command restricted = capacity.restrict(new ClientCommand(1, request, 0, lease), state::stats);
            assertThat(isRejected(restricted)).isFalse();
            apply(restricted);
        }

        assertThat(state.tenants("q", 1).get(0).leased()).isEqualTo(20);
        assertThat(state.stats("q").deliveries().leased()).isEqualTo(20);
        assertThat(rejection(capacity.restrict(lease, state::stats))).hasMessageContaining("nothing was leased");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void subscriberThatHasFilledTheHeapRefusesByNameWhatItWouldTrack(boolean dropWhenFull) {
        apply(subscribe("t", subscriber("healthy", false), subscriber("q", dropWhenFull, "!other")));
        fillWithDelayed("q");
        assertThat(rejection(new Command.Send("t", GROUPED))).hasMessageContaining("queue q has used up");
        assertThat(isRejected(new Command.Send("t", PLAIN))).isFalse();
        MessageBody excluded = PLAIN.withHeaders(Map.of(ReservedHeaders.GROUP, "g", "other", "x"));
        assertThat(isRejected(new Command.Send("t", excluded))).isFalse();
        assertThat(isRejected(keyed("t", 1))).as("the topic holds the key").isFalse();
        assertThat(isRejected(subscribe("t", subscriber("q", dropWhenFull, "!other"))))
                .as("the service can restart")
                .isFalse();

        apply(new Command.Configure("q", Map.of(Setting.DELAY, 1_000L)));
        assertThat(rejection(new Command.Send("t", PLAIN))).hasMessageContaining("queue q has used up");
    }

    @Test
    void keysOfAPublisherAreChargedToTheTopicOnce() {
        apply(subscribe("t", 3));
        assertThat(Growth.of(keyed("t", 0), state::stats).bytes())
                .isEqualTo(Growth.of(keyed("q", 0), state::stats).bytes());
        applyUntilRejected(n -> keyed("t", n));
        assertThat(rejection(keyed("t", -1))).hasMessageContaining("queue t has used up");
        assertUnharmed("s0");
    }

    @Test
    void publishingToManySubscribersIsBoundedLikeAnySend() {
        apply(subscribe("t", 10));
        assertThat(Growth.of(delayed("t", 1), state::stats).bytes()).isEqualTo(10 * Growth.MESSAGE_BYTES);
        assertThat(fillWithDelayed("t")).isBetween(1_000, 6_000);
        assertThat(state.heapUsage().total()).isLessThan(600_000 / 16 * 11);
    }

    @Test
    void largeTenantIsRejectedFirstThroughATopic() {
        apply(subscribe("t", subscriber("healthy", false), subscriber("q", false)));
        fillWithTenant("large", 100);
        fillWithTenant("large", 1);
        assertThat(rejection(sendCopies("t", 1, ofTenant("large"))))
                .hasMessageContainingAll("tenant large of queue q has used up");
        assertThat(isRejected(sendCopies("t", 1, ofTenant("small")))).isFalse();
    }

    /** The outbox sends every message with a key, which the topic holds while its subscribers hold the tenants. */
    @Test
    void largeTenantIsRejectedFirstIfItsKeysFillTheTopic() {
        apply(subscribe("t", subscriber("q", false)));
        int sent = applyUntilRejected(n -> keyedAs("large", n));
        assertThat(rejection(keyedAs("large", sent))).hasMessageContainingAll("tenant large of queue t", "has used up");
        assertThat(isRejected(keyedAs("small", sent))).isFalse();
    }

    @Test
    void keysOfIdenticalMessagesLeaveRoomForDifferentOnesOfOtherTenants() {
        int sent = applyUntilRejected(n -> keyedAs("large", n));
        assertThat(rejection(keyedAs("large", sent))).hasMessageContaining("tenant large of queue t has used up");

        for (int i = 1; i <= 50; i++) {
            Command different = keyedAs("small", sent + i, new byte[] {(byte) i});
            assertThat(rejection(different)).as("send %d", i).isNull();
            apply(different);
        }
    }

    @Test
    void fullQueueDoesNotRefuseAnAtomicSendThatAddsNothingToIt() {
        fillWithDelayed("q");
        var plain = new SendingCommand.TargetedSend("q", PLAIN);
        for (String target : List.of("healthy", "q")) {
            var sends = List.of(plain, new SendingCommand.TargetedSend(target, delayed()));
            assertThat(isRejected(new SendingCommand.SendMany("q", sends))).isEqualTo(target.equals("q"));
        }
    }

    /** A producer of batches is stopped although a single message would still fit. */
    @Test
    void refusedBatchIsReportedUntilItFits() {
        applyUntilRejected(n -> delayed("q", 1_000));
        assertThat(isRejected(sendDelayed())).isFalse();
        assertThat(capacity.refusesSends("q")).isTrue();
        assertThat(capacity.refusesSends("healthy")).isFalse();

        apply(new Command.DeleteQueue("q"));
        capacity.refresh();
        assertThat(capacity.refusesSends("q")).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"RETRY", "REJECT"})
    void outageStopsOnlyItsQueue(NackType failure) {
        assertThat(failUntilRejected("q", failure)).isGreaterThan(10_000);

        assertThat(capacity.refusesLeases("q")).isTrue();
        assertThat(rejection(lease()))
                .hasMessageContainingAll(
                        "nothing was leased", "queue q", failure == NackType.REJECT ? "dead letters" : "consumers");
        assertThat(isRejected(new Command.Take("q", 1))).isFalse();
        assertUnharmed("healthy");
    }

    /** Their leases are never rejected, and a failure widens their rows. */
    @Test
    void outageOfAQueueThatIsFullOfRemindersStopsOnlyThatQueue() {
        fillWithDelayed("q");
        endDelays();

        for (int i = 0; state.stats("q").depth() > 0; i++) {
            time += 5;
            var lease = new DeliveryCommand.Lease("q", 4, 0, 0, 7, "worker" + i % 3, false, time);
            assertThat(isRejected(lease)).isFalse();
            var leased = (Result.Leased) apply(lease);
            var error = new MessageBody(new byte[100 + i % 50], "text/plain", Map.of(), 0, null);
            apply(nackOf("q", leased, NackType.REJECT, 0, error));
        }

        assertThat(state.heapUsage().total()).isLessThan(600_000 / 16 * 11);
        assertUnharmed("healthy");
    }

    @Test
    void progressOfWaitingJobsDoesNotTakeAFullQueueBeyondTheReserve() {
        fillWithDelayed("q");
        endDelays();

        for (int i = 0; state.stats("q").depth() > 0; i++) {
            time += 5;
            var leased =
                    (Result.Leased) apply(new DeliveryCommand.Lease("q", 4, 0, 0, 7, "worker" + i % 3, false, time));
            var note = new MessageBody(new byte[100 + i % 50], "text/plain", Map.of(), 0, null);
            for (var job : deliveries(leased)) {
                var progress = new StoreProgress("q", leased.queueUid(), job, note);
                if (!isRejected(progress)) {
                    apply(progress);
                    assertThat(rejection(progress)).as("replacing it").isNull();
                }
            }
            apply(nackOf("q", leased, NackType.RETRY, 600_000, note));
        }

        assertThat(state.usage("q").progressValues()).isGreaterThan(100);
        assertThat(capacity.used()).isLessThan(600_000 / 16 * 11);
    }

    @Test
    void recordsForRetriesLeaveRoomForASmallQueueBesideAFullOne() {
        Command send = delayed("healthy", 1);
        apply(send);
        failUntilRejected("q", NackType.REJECT);
        for (int i = 0; i < 1_000; i++) {
            apply(new SendingCommand.SendEach(
                    "q",
                    List.of(new SendingCommand.OutgoingMessage(PLAIN, -1, -1)),
                    new SendingCommand.SendMode(true, true, "invocation " + i)));
        }

        assertThat(rejection(send)).isNull();
        assertThat(capacity.used()).isGreaterThan(600_000 / 16 * 11);
    }

    @Test
    @Tag("gate")
    void firstMessagesAndLeasesOfManyQueuesLeaveRoomForATinyOne() {
        capacity = new HeapCapacity(new HeapBudget(128 << 20), new QueueUsages(() -> this.state), () -> 0);
        IntStream.range(0, 9_000).forEach(queue -> apply(new Command.Configure("q" + queue, 0, 0)));
        fillWithIndex();

        for (int queue = 1; queue < 9_000; queue++) {
            apply(new Command.SendAll("q" + queue, List.of(PLAIN, PLAIN)));
            apply(new DeliveryCommand.Lease("q" + queue, 1, 0, 0, 7));
        }

        assertThat(rejection(keyed("q0", 0))).isNull();
    }

    @Test
    void exactSizesOfPlainMessagesYieldToOtherQueuesOnlyInANearlyFullHeap() {
        apply(new Command.Configure("healthy", 0, 0));
        apply(new Command.Configure("limited", Map.of(Setting.MAX_BYTES, 1L << 40)));
        Command plain = new Command.SendAll("limited", Collections.nCopies(1_000, PLAIN));
        apply(plain);
        fillWithDelayed("q");
        assertThat(reclaimHeap()).isZero();

        for (int i = 0; i < 10; i++) {
            assertThat(rejection(plain)).isNull();
            apply(plain);
            reclaimHeap();
        }

        assertUnharmed("healthy");
        assertThat(state.stats("limited").depth()).isEqualTo(11_000);
    }

    @Test
    @Tag("gate")
    void aFewPlainMessagesInEachOfManyQueuesLeaveRoomForATinyOne() {
        capacity = new HeapCapacity(new HeapBudget(128 << 20), new QueueUsages(() -> this.state), () -> 0);
        apply(new Command.Configure("healthy", 0, 0));
        IntStream.range(0, 8_000).forEach(n -> apply(delayed("q" + n, 1)));
        fillWithIndex();

        IntStream.range(0, 8_000).forEach(n -> apply(new Command.SendAll("q" + n, Collections.nCopies(32, PLAIN))));
        reclaimHeap();

        assertThat(rejection(keyed("healthy", 0))).isNull();
    }

    /** The index stands for the state of many medium queues, which would take long to build. */
    private void fillWithIndex() {
        Command send = delayed("q0", 1_000);
        for (long bytes = 0; !isRejected(send); bytes += 100_000) {
            capacity.setLogIndexBytes(bytes);
        }
    }

    /** Does what the leader does, and returns the number of commands. */
    private int reclaimHeap() {
        for (int commands = 0; ; commands++) {
            capacity.refresh();
            Command command = capacity.reclaimingCommand();
            if (command == null) {
                return commands;
            }
            assertThat(commands).as("commands without reaching the goal").isLessThan(20);
            apply(command);
        }
    }

    @Test
    void expiryTimesOfManyQueuesStopTheirSendsBeforeThoseOfOthers() {
        apply(new Command.Configure("healthy", 0, 0));
        List<String> queues = IntStream.range(0, 40).mapToObj(n -> "q" + n).toList();
        queues.forEach(queue -> apply(new Command.Configure(queue, Map.of(Setting.TIME_TO_LIVE, 100_000L))));
        List<RaftQueueException> refusals = new ArrayList<>();
        for (; time < 99_000; time += 1_001) {
            for (String queue : queues) {
                Command send = new Command.Send(queue, PLAIN);
                RaftQueueException refusal = rejection(send);
                if (refusal == null) {
                    apply(send);
                } else {
                    assertThat(capacity.admitsPlainSend(1)).isFalse();
                    refusals.add(refusal);
                }
            }
            reclaimHeap();
        }

        assertThat(capacity.used()).isBetween(600_000L / 2, 600_000L / 16 * 11);
        assertThat(refusals.get(0)).hasMessageContaining("the expiry times of its waiting messages");
        assertThat(rejection(keyed("healthy", 0))).isNull();
        apply(new Command.Take("q0", 100));
        assertThat(rejection(new Command.Send("q0", PLAIN))).isNull();
    }

    @Test
    void expiryTimesAlsoLimitTheSendsOfAnAck() {
        List.of("q", "healthy").forEach(queue -> apply(new Command.Configure(queue, 0, 0)));
        List<String> targets = IntStream.range(0, 40).mapToObj(n -> "t" + n).toList();
        targets.forEach(queue -> apply(new Command.Configure(queue, Map.of(Setting.TIME_TO_LIVE, 100_000L))));
        var plain = new SendingCommand.OutgoingMessage(PLAIN, -1, -1);
        for (; time < 99_000; time += 1_001) {
            for (String target : targets) {
                var sends = List.of(new SendingCommand.TargetedSend(target, plain));
                if (!isRejected(ackAndSend(sends))) {
                    apply(new Command.Send(target, PLAIN)); // adds to the target what the ack would
                }
            }
            reclaimHeap();
        }

        assertThat(capacity.used()).isBetween(600_000L / 2, 600_000L / 16 * 11);
        assertThat(rejection(keyed("healthy", 0))).isNull();
    }

    @Test
    void aQueueThatIsFullOfKeysStillAcceptsPlainMessagesThatExpire() {
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 100_000L)));
        apply(new Command.Send("q", PLAIN));
        for (int key = 0; capacity.used() <= 600_000 / 8 * 5; key++) {
            apply(keyed("q", key));
            capacity.refresh();
        }

        assertThat(rejection(new Command.Send("q", PLAIN))).isNull();
    }

    @Test
    void eachFurtherOutageLeavesRoomToo() {
        List.of("r", "healthy").forEach(queue -> apply(new Command.Configure(queue, 0, 0)));
        failUntilRejected("q", NackType.REJECT);
        failUntilRejected("r", NackType.RETRY);

        assertThat(rejection(new DeliveryCommand.Lease("r", 1, 0, 0, 7)))
                .hasMessageContainingAll("queue r has used up", "The largest user is queue q, which takes");
        assertUnharmed("healthy");
    }

    @Test
    void manyOutagesTogetherAreBounded() {
        IntStream.range(0, 40).forEach(queue -> apply(new Command.Configure("q" + queue, 0, 0)));
        for (int queue = 0; queue < 40; queue++) {
            failUntilRejected("q" + queue, NackType.REJECT);
        }
        assertThat(state.heapUsage().total()).isLessThan(600_000 / 16 * 11);
    }

    @Test
    void queueWithRetriesAndDeadLettersRecoversWithItsConsumers() {
        for (int i = 0; i < 150; i++) {
            fail("q", NackType.REJECT);
        }
        failUntilRejected("q", NackType.RETRY);
        apply(new Command.SendAll("q", Collections.nCopies(1_000, PLAIN)));

        time = 1_000;
        apply(new DeliveryCommand.PassTime("q"));
        while (state.stats("q").depth() > 0) {
            assertThat(isRejected(lease())).isFalse();
            var leased = (Result.Leased) apply(lease());
            apply(ackOf("q", leased));
            time += 60_000; // the records of these acks expire
        }
        assertThat(state.stats("q").deliveries().delayed()).isZero();
    }

    /** Each queue allows a hundred thousand leases, and a worker may never acknowledge any. */
    @Test
    void leasesAreBoundedByHeapExceptRedeliveries() {
        apply(new Command.SendAll("q", Collections.nCopies(90_000, PLAIN)));
        while (!isRejected(lease())) {
            assertThat(((Result.Leased) apply(lease())).count()).isPositive();
        }

        time = 30_000;
        apply(new DeliveryCommand.PassTime("q"));
        assertThat(isRejected(lease())).as("their leases have expired").isFalse();
    }

    /** Each one is tracked individually, because of the settings of its queue. */
    @Test
    void messagesThatAreKeptOnExpiryOrNeverExpireCountToo() {
        fillWithDelayed("q");
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 5_000L)));
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
        var everlasting = new SendingCommand.OutgoingMessage(PLAIN, -1, 0);
        assertThat(isRejected(new SendingCommand.SendEach("q", List.of(everlasting))))
                .isTrue();

        apply(new Command.Configure("q", Map.of(Setting.KEEP_EXPIRED, 1L)));
        assertThat(isRejected(new Command.Send("q", PLAIN))).isTrue();
    }

    /** The ack removes one message and may add a hundred. */
    @Test
    void ackThatSendsManyDelayedMessagesIsRejectedByItsTarget() {
        fillWithDelayed("q");
        assertThat(isRejected(ackAndSendDelayed("q", 100)))
                .as("up to the limit for leases")
                .isFalse();

        failUntilRejected("q", NackType.REJECT);
        assertThat(isRejected(ackAndSendDelayed("q", 100))).isTrue();
        assertThat(isRejected(ackAndSendDelayed("q", 1))).isFalse();
        assertThat(isRejected(ackAndSendDelayed("other", 100)))
                .as("workers empty a full queue into others")
                .isFalse();
    }

    private static Command ackAndSendDelayed(String target, int count) {
        return ackAndSend(Collections.nCopies(count, new SendingCommand.TargetedSend(target, delayed())));
    }

    @Test
    void snapshotMayCopyOnlyWhatFitsBesideTheState() {
        fillWithDelayed("q");
        assertThat(capacity.hasRoomForCopies(state.heapUsage().total())).isTrue();

        failUntilRejected("q", NackType.REJECT);
        assertThat(capacity.hasRoomForCopies(state.heapUsage().total() / 2)).isTrue();
        assertThat(capacity.hasRoomForCopies(state.heapUsage().total())).isFalse();
    }

    @Test
    void messagesWithoutATenantAreRejectedLikeALargeTenant() {
        apply(sendAs("small", 1));
        fillWithDelayed("q");

        assertThat(rejection(sendDelayed())).hasMessageContaining("without a tenant");
        assertThat(isRejected(sendAs("small", 1))).isFalse();
    }

    @Test
    void aTenantIsReportedAlthoughTheRequestsThatCausedItsRefusalHaveCompleted() {
        fillWithTenant("large", 1_000);
        Growth inFlight = Growth.of(sendAs("large", 1_200), state::stats);
        assertThat(isRejected(sendAs("large", 1))).isFalse();

        capacity.reserve(inFlight);
        assertThat(rejection(sendAs("large", 1))).hasMessageContaining("tenant large");
        capacity.release(inFlight);

        assertThat(capacity.refusesSends("q", "large")).isTrue();
    }

    @Test
    void aRefusedBatchOfATenantIsReportedForAMinute() {
        capacity = new HeapCapacity(
                new HeapBudget(600_000, () -> 0, () -> {}), new QueueUsages(() -> this.state), () -> time * 1_000_000);
        fillWithTenant("large", 1_000);
        assertThat(capacity.refusesSends("q", "large")).isTrue();

        time += 60_001;
        capacity.refresh();
        assertThat(capacity.refusesSends("q", "large")).isFalse();
    }

    @Test
    void aLeaseAmongTenantsIsNotRestrictedWhileThereIsRoom() {
        apply(sendAs("small", 1));
        capacity.refresh();

        assertThat(capacity.restrict(lease(), state::stats)).isEqualTo(lease());
    }

    @Test
    void aFullQueueTakesOnlyAFewMessagesOfNewTenants() {
        fillWithDelayed("q");
        assertThat(capacity.refusesSends("q", "new")).isFalse();
        int tenants = applyUntilRejected(n -> sendAs("t" + n, 1));

        assertThat(tenants).isBetween(1, 50);
        assertThat(capacity.refusesSends("q", "new")).isTrue();
    }

    @Test
    void aFullQueueRefusesNewSubscriptionsButNotRepeatedOnes() {
        fillWithDelayed("q");

        assertThat(isRejected(subscribe("q", 1))).isTrue();

        apply(subscribe("q", 1));
        assertThat(isRejected(subscribe("q", 1))).isFalse();
    }

    @Test
    void outcomesAreChargedToTheHeapUntilTheNodeCloses() {
        var budget = new HeapBudget(600_000);
        long free = budget.free();
        capacity = new HeapCapacity(budget, new QueueUsages(() -> this.state), () -> 0);
        apply(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 1_000L)));
        apply(new Command.Send("q", PLAIN));
        apply(new Command.Take("q", 1));
        capacity.refresh();
        assertThat(free - budget.free() - capacity.used())
                .isPositive()
                .isEqualTo(state.outcomeBudget().heapBytes());

        capacity.close();
        assertThat(budget.free()).isEqualTo(free);
    }

    @Test
    void publishIsJudgedByAllSubscribersThatItGrows() {
        for (int i = 0; i < 500; i++) {
            apply(keyed("payments", i));
        }
        apply(subscribe("t", 10));

        fillWithDelayed("t");

        assertUnharmed("payments");
        assertThat(rejection(delayed("t", 1)).errorCause()).isEqualTo(ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, "t"));
        assertThat(capacity.refusesSends("t")).isTrue();
    }

    @Test
    void aNewTenantWhoseBatchFitsNowhereIsToldWhichQueueIsFull() {
        fillWithTenant("large", 100);

        assertThat(rejection(sendAs("new", 3_000)).errorCause())
                .isEqualTo(ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, "q"));
        assertThat(rejection(sendAs("new", 1))).isNull();
    }

    @Test
    void keysCountForTheirTenantAfterItsMessagesAreGone() {
        int sent = 0;
        for (; !isRejected(keyedAs("large", sent)) && sent < 50_000; sent++) {
            apply(keyedAs("large", sent));
            apply(new Command.Purge("t"));
        }
        state = QueueState.restore(state.snapshot());

        assertThat(rejection(sendCopies("t", 1_000, ofTenant("large"))).errorCause())
                .isEqualTo(ErrorCause.of(ErrorCode.TENANT_HEAP_FULL, "t", "large"));
        assertThat(rejection(sendCopies("t", 100, ofTenant("small")))).isNull();
        assertThat(rejection(keyedAs("small", sent))).isNull();
    }

    /** Such a state is left by a restart with less heap. */
    @Test
    void queueDrainsFromTheReserveAlthoughItsKeysExceedEveryLimit() {
        apply(new SendingCommand.SendEach(
                "q",
                IntStream.range(0, 8_000)
                        .mapToObj(i ->
                                new SendingCommand.OutgoingMessage(keyed("q", i).body(0), -1, -1))
                        .toList()));
        assertThat(isRejected(keyed("other", 0))).isTrue();

        while (state.stats("q").depth() > 0) {
            capacity.refresh();
            Command restricted = capacity.restrict(lease(), state::stats);
            assertThat(rejection(restricted)).isNull();
            var leased = (Result.Leased) apply(restricted);
            assertThat(leased.count()).isBetween(1, 200);
            assertThat(isRejected(lease()))
                    .as("the reserve is used up")
                    .isEqualTo(state.stats("q").depth() > 0);
            apply(ackOf("q", leased));
        }
    }

    /** A waiting consumer's lease follows a send in the same entry, so it is judged while the queue is empty. */
    @Test
    void leaseFromAFullQueueThatLooksEmptyTracksNothingNew() {
        failUntilRejected("q", NackType.REJECT);
        apply(new Command.Take("q", 100));
        apply(delayed("q", 100));
        capacity.refresh();
        Command restricted = capacity.restrict(lease(), state::stats);

        apply(new Command.SendAll("q", Collections.nCopies(100, PLAIN)));

        assertThat(((Result.Leased) apply(restricted)).count()).isZero();
    }

    @Test
    void newQueuesAreRefusedBeforeTheyFillTheHeap() {
        int queues = applyUntilRejected(n -> new Command.Send("q" + n, PLAIN));

        assertThat(queues).isBetween(40, 100);
        assertThat(rejection(new Command.Configure("new", 0, 0))).hasMessageContaining("the queues themselves");
        assertUnharmed("q0");
    }

    @Test
    void burstInFlightCountsForItsQueueAndLeavesRoomForOthers() {
        List.of("r", "healthy").forEach(queue -> apply(new Command.Configure(queue, 0, 0)));
        fillWithDelayed("q");
        Command send = delayed("r", 1);

        for (Growth growth = Growth.of(send, state::stats);
                capacity.rejection(send, growth) == null;
                growth = Growth.of(send, state::stats)) {
            capacity.reserve(growth);
        }

        assertThat(rejection(delayed("healthy", 500))).isNull();
    }

    @Test
    void hugeIndexOfTheLogStopsPlainSendsOfOnlyTheLongestQueue() {
        apply(new Command.SendAll("q", Collections.nCopies(1_000, PLAIN)));
        capacity.setLogIndexBytes(140_000);
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();

        assertThat(capacity.admitsPlainSend(1)).isTrue();
        capacity.setLogIndexBytes(145_000);

        assertThat(rejection(new Command.Send("q", PLAIN))).hasMessageContaining("queue q has used up");
        assertThat(capacity.used()).isGreaterThan(145_000);
        assertThat(capacity.admitsPlainSend(1)).isFalse();
        assertUnharmed("healthy");
    }

    @Test
    void namesOfConsumersAreNotRecordedInAFullQueue() {
        var named = new DeliveryCommand.Lease("q", 1, 0, 0, 7, "worker");
        assertThat(capacity.restrict(named, state::stats)).isEqualTo(named);

        failUntilRejected("q", NackType.RETRY);

        assertThat(((DeliveryCommand.Lease) capacity.restrict(named, state::stats)).consumer())
                .isNull();
    }

    @Test
    void warningNamesTheTopicBeforeAnythingIsRefused() {
        apply(subscribe("t", 3));
        Command send = delayed("t", 100);
        while (!isRejected(send) && capacity.shortage() == null) {
            apply(send);
        }

        assertThat(capacity.shortage().refusing()).isFalse();
        assertThat(capacity.shortage().queues()).containsExactly("t");
        fillWithDelayed("t");
        assertThat(capacity.shortage().refusing()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstSendsToManyEmptyQueuesTakeNoMoreThanWasReserved(boolean withTenants) {
        int queues = 380_000 / HeapUsage.QUEUE_BYTES;
        IntStream.range(0, queues).forEach(queue -> apply(new Command.Configure("q" + queue, 0, 0)));
        capacity.refresh();
        List<Command> admitted = new ArrayList<>();
        for (int queue = 0; queue < queues; queue++) {
            Command send = new SendingCommand.SendEach("q" + queue, List.of(withTenants ? ofTenant("a") : delayed()));
            Growth growth = Growth.of(send, state::stats);
            if (capacity.rejection(send, growth) == null) {
                capacity.reserve(growth);
                admitted.add(send);
            }
        }

        admitted.forEach(this::apply);

        capacity.refresh();
        assertThat(admitted).isNotEmpty();
        assertThat(capacity.used()).isLessThanOrEqualTo(600_000 / 16 * 11);
    }
}
