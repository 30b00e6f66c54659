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
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A node with 600,000 bytes of heap has capacity for 1,000 individually tracked messages and 500 dead letters. */
class HeapRoomTest {
    private static final MessageBody PLAIN = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
    private static final MessageBody GROUPED =
            new MessageBody(new byte[1], "text/plain", Map.of(MessageBody.GROUP, "g"), 0, null);

    private final HeapRoom room = new HeapRoom(new HeapBudget(600_000));
    private final QueueState state = new QueueState();
    private long serial;
    private long time;

    @Test
    void ofDelayedMessagesNoMoreComeThanTheHeapHolds() {
        apply(new SendingCommand.SendEach("q", Collections.nCopies(999, delayed())));
        assertThat(isRefused(sendDelayed())).isFalse();

        apply(sendDelayed());
        assertThat(isRefused(sendDelayed())).isTrue();
        assertThat(isRefused(new Command.Send("q", GROUPED))).isTrue();
        assertThat(isRefused(new Command.Send("q", PLAIN))).isFalse();
        assertThat(isRefused(new Command.Take("q", 1))).isFalse();
        assertThat(isRefused(lease())).isFalse();

        apply(new Command.Configure("q", Map.of(Setting.DELAY, 1_000L)));
        assertThat(isRefused(new Command.Send("q", PLAIN))).isTrue();

        apply(new DeliveryCommand.Delete("q", 1));
        assertThat(isRefused(sendDelayed())).isFalse();
    }

    /** Otherwise several concurrent large batches would each be admitted. */
    @Test
    void whatIsUnderWayCountsAsIfItWereThere() {
        Command half = new SendingCommand.SendEach("q", Collections.nCopies(501, delayed()));
        long growth = HeapRoom.growth(half, state::figures);
        assertThat(isRefused(half)).isFalse();
        room.underWay().add(growth);
        assertThat(isRefused(half)).isTrue();

        room.applied(growth);
        assertThat(room.refusal(half, growth))
                .as("until the state is sampled again")
                .isNotNull();
        assertThat(isRefused(half)).isFalse();
    }

    @Test
    void ofKeysNoMoreComeThanTheHeapHolds() {
        Command plain = new Command.Send("q", PLAIN);
        int sent = 0;
        while (!isRefused(keyed(sent)) && sent < 5_000) {
            apply(keyed(sent++));
        }
        assertThat(sent * 100).as("bytes of keys").isBetween(290_000, 310_000);
        assertThat(isRefused(plain)).isFalse();
        assertThat(isRefused(sendDelayed())).as("both together").isTrue();
        assertThat(isRefused(lease())).isFalse();
    }

    private static Command keyed(int number) {
        var message = new MessageBody(new byte[1], "text/plain", Map.of(), 0, "k" + number);
        return new SendingCommand.SendEach("q", List.of(new SendingCommand.Sending(message, -1, -1)));
    }

    /**
     * Otherwise workers that reject every message would exhaust the heap of all nodes. Requeuing some resumes leasing.
     */
    @Test
    void dueToDeadLettersNothingIsLeased() {
        apply(new Command.SendAll("q", Collections.nCopies(600, PLAIN)));
        var leased = (Result.Leased) apply(lease());
        List<DeliveryCommand.Delivery> all = LongStream.rangeClosed(1, 501)
                .mapToObj(id -> new DeliveryCommand.Delivery(id, leased.entry()))
                .toList();
        apply(new DeliveryCommand.Nack("q", leased.queueUid(), all, DeliveryCommand.Ending.REJECT, -1, null));
        assertThat(isRefused(lease())).isTrue();
        assertThat(isRefused(new Command.Take("q", 1))).isFalse();

        apply(new DeliveryCommand.Requeue("q", 0, 1));
        assertThat(isRefused(lease())).isFalse();
    }

    /** Each queue allows a hundred thousand leases, and a worker may never acknowledge any. */
    @Test
    void noMoreAreLeasedThanTheHeapHoldsExceptAgain() {
        for (String queue : List.of("q", "r")) {
            apply(new Command.SendAll(queue, Collections.nCopies(1_300, PLAIN)));
        }
        apply(lease());
        apply(lease());
        assertThat(isRefused(lease())).isFalse();

        var last = (Result.Leased) apply(new DeliveryCommand.Lease("q", 51, 0, 0, 7));
        assertThat(isRefused(lease())).isTrue();
        assertThat(isRefused(new Command.Take("q", 1))).isFalse();
        List<DeliveryCommand.Delivery> some = LongStream.rangeClosed(1_201, 1_202)
                .mapToObj(id -> new DeliveryCommand.Delivery(id, last.entry()))
                .toList();
        apply(new DeliveryCommand.Ack("q", last.queueUid(), some));
        assertThat(isRefused(lease())).isFalse();

        apply(new DeliveryCommand.Lease("q", 2, 0, 0, 7));
        time = 30_000;
        apply(new DeliveryCommand.PassTime("q"));
        assertThat(isRefused(lease())).as("their leases have expired").isFalse();
        assertThat(isRefused(new DeliveryCommand.Lease("r", 1, 0, 0, 7))).isTrue();
    }

    /** They use no heap while queued, but each becomes a dead letter, and too many dead letters block leasing. */
    @Test
    void messagesThatBecomeDeadLettersWhenTheyExpireDoNotFillTheHeap() {
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 1_000L, Setting.KEEP_EXPIRED, 1L)));
        Command send = new Command.Send("q", PLAIN);
        for (int i = 0; i < 5_000 && !isRefused(send); i++) {
            apply(send);
        }
        time = 1_000;
        apply(new DeliveryCommand.PassTime("q"));
        assertThat(state.dead() * 300).as("bytes of dead letters").isLessThan(600_000);
    }

    /** Each one is tracked individually, because the other messages in its queue do expire. */
    @Test
    void messagesThatNeverExpireInAQueueWithATimeToLiveCountToo() {
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 1_000L)));
        Command send = new SendingCommand.SendEach("q", List.of(new SendingCommand.Sending(PLAIN, -1, 0)));
        for (int i = 0; i < 1_001; i++) {
            apply(send);
        }
        assertThat(state.tracked()).isEqualTo(1_001);
        assertThat(isRefused(send)).isTrue();
    }

    /** The ack removes one message and may add a hundred. */
    @Test
    void anAckThatSendsManyDelayedMessagesIsRefusedToo() {
        apply(new SendingCommand.SendEach("q", Collections.nCopies(1_001, delayed())));
        var delivery = new DeliveryCommand.Delivery(1, 1);
        var to = new SendingCommand.To("q", delayed());
        var ack = new SendingCommand.AckAndSend("q", 1, delivery, Collections.nCopies(100, to));
        assertThat(isRefused(sendDelayed())).isTrue();
        assertThat(isRefused(ack)).as("workers empty a full queue into others").isFalse();

        apply(new SendingCommand.SendEach("q", Collections.nCopies(250, delayed())));
        assertThat(isRefused(ack)).isTrue();
        assertThat(isRefused(new SendingCommand.AckAndSend("q", 1, delivery, List.of(to))))
                .isFalse();
    }

    private static DeliveryCommand.Lease lease() {
        return new DeliveryCommand.Lease("q", 600, 0, 0, 7);
    }

    private static SendingCommand.Sending delayed() {
        return new SendingCommand.Sending(PLAIN, 1_000, -1);
    }

    private static Command sendDelayed() {
        return new SendingCommand.SendEach("q", List.of(delayed()));
    }

    private boolean isRefused(Command command) {
        room.look(state);
        return room.refusal(command, HeapRoom.growth(command, state::figures)) != null;
    }

    private Result apply(Command command) {
        serial++;
        var batch = new CommandBatch(new UUID(1, 1), 1, serial, List.of(command));
        return ((Outcome.Applied) state.apply(serial, time, batch, Changes.NONE))
                .results()
                .get(0);
    }
}
