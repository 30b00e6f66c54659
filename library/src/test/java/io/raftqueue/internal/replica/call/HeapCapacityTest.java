package io.raftqueue.internal.replica.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.queue.Changes;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Outcome;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.queue.Setting;
import io.raftqueue.internal.text.ReservedHeaders;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node with 600,000 bytes of heap has capacity for 1,000 individually tracked messages and 500 dead letters. */
@Tag("deterministic")
class HeapCapacityTest {
    private static final MessageBody PLAIN = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
    private static final MessageBody GROUPED =
            new MessageBody(new byte[1], "text/plain", Map.of(ReservedHeaders.GROUP, "g"), 0, null);

    private long retainedHeap;
    private long garbage;
    private HeapCapacity capacity =
            new HeapCapacity(new HeapBudget(600_000, () -> retainedHeap + garbage, () -> garbage = 0), () -> 0);
    private final QueueState state = new QueueState();
    private long serial;
    private long time;

    @Test
    void delayedMessagesAreBoundedByHeap() {
        apply(new SendingCommand.SendEach("q", Collections.nCopies(999, delayed())));
        assertThat(isRejected(sendDelayed())).isFalse();

        apply(sendDelayed());
        assertThat(isRejected(sendDelayed())).isTrue();
        assertThat(isRejected(new Command.Send("q", GROUPED))).isTrue();
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
        assertThat(isRejected(new Command.Take("q", 1))).isFalse();
        assertThat(isRejected(lease())).isFalse();

        apply(new Command.Configure("q", Map.of(Setting.DELAY, 1_000L)));
        assertThat(isRejected(new Command.Send("q", PLAIN))).isTrue();

        apply(new DeliveryCommand.Delete("q", 1));
        assertThat(isRejected(sendDelayed())).isFalse();
    }

    @Test
    void heapThatTheApplicationFillsRejectsOnlyWhatWouldGrow() {
        retainedHeap = 520_000;
        assertThat(isRejected(sendDelayed())).as("with a negligible state").isFalse();

        apply(new SendingCommand.SendEach("q", Collections.nCopies(100, delayed())));
        apply(new Command.Send("q", PLAIN));
        assertThat(isRejected(sendDelayed())).isTrue();
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
        assertThat(isRejected(lease())).isFalse();

        retainedHeap = 500_000;
        assertThat(isRejected(sendDelayed())).isFalse();
    }

    @Test
    void memoryThatTheApplicationHasReleasedIsCollectedBeforeARejection() {
        apply(new SendingCommand.SendEach("q", Collections.nCopies(100, delayed())));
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
        capacity = new HeapCapacity(whole.limitedTo(600_000), () -> 0);

        delayedMessagesAreBoundedByHeap();

        assertThat(whole.free()).as("what is left for other nodes").isLessThan(free - 290_000);
    }

    /** Otherwise several concurrent large batches would each be admitted. */
    @Test
    void inFlightCommandsCountTowardCapacity() {
        Command half = new SendingCommand.SendEach("q", Collections.nCopies(501, delayed()));
        long growth = HeapCapacity.growth(half, state::stats);
        assertThat(isRejected(half)).isFalse();
        capacity.inFlight().add(growth);
        assertThat(isRejected(half)).isTrue();

        capacity.onApplied(growth);
        assertThat(capacity.rejection(half, growth))
                .as("until the state is sampled again")
                .isNotNull();
        assertThat(isRejected(half)).isFalse();
    }

    @Test
    void idempotencyKeysAreBoundedByHeap() {
        Command plain = new Command.Send("q", PLAIN);
        int sent = 0;
        while (!isRejected(keyed(sent)) && sent < 5_000) {
            apply(keyed(sent++));
        }
        assertThat(sent * 100).as("bytes of keys").isBetween(290_000, 310_000);
        assertThat(isRejected(plain)).isFalse();
        assertThat(isRejected(sendDelayed())).as("both together").isTrue();
        assertThat(isRejected(lease())).isFalse();
    }

    private static Command keyed(int number) {
        var message = new MessageBody(new byte[1], "text/plain", Map.of(), 0, "k" + number);
        return new SendingCommand.SendEach("q", List.of(new SendingCommand.OutgoingMessage(message, -1, -1)));
    }

    /**
     * Otherwise workers that reject every message would exhaust the heap of all nodes. Requeuing some resumes leasing.
     */
    @Test
    void tooManyDeadLettersBlockLeases() {
        apply(new Command.SendAll("q", Collections.nCopies(600, PLAIN)));
        var leased = (Result.Leased) apply(lease());
        List<DeliveryCommand.Delivery> all = LongStream.rangeClosed(1, 501)
                .mapToObj(id -> new DeliveryCommand.Delivery(id, leased.entry()))
                .toList();
        apply(new DeliveryCommand.Nack("q", leased.queueUid(), all, DeliveryCommand.NackType.REJECT, -1, null));
        assertThat(isRejected(lease())).isTrue();
        assertThat(isRejected(new Command.Take("q", 1))).isFalse();

        apply(new DeliveryCommand.Requeue("q", 0, 1));
        assertThat(isRejected(lease())).isFalse();
    }

    @Test
    void deadLettersOfOneQueueDoNotStopTheOthers() {
        deadLetter("few", 10);
        deadLetter("q", 501);
        apply(new Command.Send("none", PLAIN));
        assertThat(isRejected(lease())).isTrue();
        assertThat(isRejected(new DeliveryCommand.Lease("few", 1, 0, 0, 7))).isFalse();
        assertThat(isRejected(new DeliveryCommand.Lease("none", 1, 0, 0, 7))).isFalse();
    }

    @Test
    void deadLettersSpreadOverManyQueuesAreBoundedToo() {
        int queues = 0;
        do {
            deadLetter("q" + queues++, 50);
        } while (!isRejected(new DeliveryCommand.Lease("q0", 1, 0, 0, 7)) && queues < 100);
        assertThat(state.deadLetterCount()).isEqualTo(800);
        apply(new Command.Send("none", PLAIN));
        assertThat(isRejected(new DeliveryCommand.Lease("none", 1, 0, 0, 7))).isFalse();
    }

    private void deadLetter(String queue, int count) {
        apply(new Command.SendAll(queue, Collections.nCopies(count, PLAIN)));
        var leased = (Result.Leased) apply(new DeliveryCommand.Lease(queue, count, 0, 0, 7));
        List<DeliveryCommand.Delivery> all = LongStream.rangeClosed(1, count)
                .mapToObj(id -> new DeliveryCommand.Delivery(id, leased.entry()))
                .toList();
        apply(new DeliveryCommand.Nack(queue, leased.queueUid(), all, DeliveryCommand.NackType.REJECT, -1, null));
    }

    /** Each queue allows a hundred thousand leases, and a worker may never acknowledge any. */
    @Test
    void leasesAreBoundedByHeapExceptRedeliveries() {
        for (String queue : List.of("q", "r")) {
            apply(new Command.SendAll(queue, Collections.nCopies(1_300, PLAIN)));
        }
        apply(lease());
        apply(lease());
        assertThat(isRejected(lease())).isFalse();

        var last = (Result.Leased) apply(new DeliveryCommand.Lease("q", 51, 0, 0, 7));
        assertThat(isRejected(lease())).isTrue();
        assertThat(isRejected(new Command.Take("q", 1))).isFalse();
        List<DeliveryCommand.Delivery> acked = LongStream.rangeClosed(1_201, 1_202)
                .mapToObj(id -> new DeliveryCommand.Delivery(id, last.entry()))
                .toList();
        apply(new DeliveryCommand.Ack("q", last.queueUid(), acked));
        assertThat(isRejected(lease())).isFalse();

        apply(new DeliveryCommand.Lease("q", 2, 0, 0, 7));
        time = 30_000;
        apply(new DeliveryCommand.PassTime("q"));
        assertThat(isRejected(lease())).as("their leases have expired").isFalse();
        assertThat(isRejected(new DeliveryCommand.Lease("r", 1, 0, 0, 7))).isTrue();
    }

    /** They use no heap while queued, but each becomes a dead letter, and too many dead letters block leasing. */
    @Test
    void deadLettersFromExpiryDoNotFillHeap() {
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 1_000L, Setting.KEEP_EXPIRED, 1L)));
        Command send = new Command.Send("q", PLAIN);
        for (int i = 0; i < 5_000 && !isRejected(send); i++) {
            apply(send);
        }
        time = 1_000;
        apply(new DeliveryCommand.PassTime("q"));
        assertThat(state.deadLetterCount() * 300).as("bytes of dead letters").isLessThan(600_000);
    }

    /** Each one is tracked individually, because the other messages in its queue do expire. */
    @Test
    void messagesThatNeverExpireInAQueueWithATimeToLiveCountToo() {
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 1_000L)));
        Command send = new SendingCommand.SendEach("q", List.of(new SendingCommand.OutgoingMessage(PLAIN, -1, 0)));
        for (int i = 0; i < 1_001; i++) {
            apply(send);
        }
        assertThat(state.trackedCount()).isEqualTo(1_001);
        assertThat(isRejected(send)).isTrue();
    }

    /** The ack removes one message and may add a hundred. */
    @Test
    void ackThatSendsManyDelayedMessagesIsRejected() {
        apply(new SendingCommand.SendEach("q", Collections.nCopies(1_001, delayed())));
        var delivery = new DeliveryCommand.Delivery(1, 1);
        var to = new SendingCommand.TargetedSend("q", delayed());
        var ack = new SendingCommand.AckAndSend("q", 1, delivery, Collections.nCopies(100, to));
        assertThat(isRejected(sendDelayed())).isTrue();
        assertThat(isRejected(ack)).as("workers empty a full queue into others").isFalse();

        apply(new SendingCommand.SendEach("q", Collections.nCopies(250, delayed())));
        assertThat(isRejected(ack)).isTrue();
        assertThat(isRejected(new SendingCommand.AckAndSend("q", 1, delivery, List.of(to))))
                .isFalse();
    }

    private static DeliveryCommand.Lease lease() {
        return new DeliveryCommand.Lease("q", 600, 0, 0, 7);
    }

    private static SendingCommand.OutgoingMessage delayed() {
        return new SendingCommand.OutgoingMessage(PLAIN, 1_000, -1);
    }

    private static Command sendDelayed() {
        return new SendingCommand.SendEach("q", List.of(delayed()));
    }

    private boolean isRejected(Command command) {
        capacity.refresh(state);
        return capacity.rejection(command, HeapCapacity.growth(command, state::stats)) != null;
    }

    private Result apply(Command command) {
        serial++;
        var batch = new CommandBatch(new UUID(1, 1), 1, serial, List.of(command));
        return ((Outcome.Applied) state.apply(serial, time, batch, Changes.NONE))
                .results()
                .get(0);
    }
}
