package io.raftqueue.internal.engine.replica.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins what the heap passes to {@link ShareRule}. Bytes in flight for nobody move a command to its exact boundary. */
@Tag("deterministic")
class HeapLimitsTest extends SmallHeapFixture {
    private static final long CAPACITY = 600_000 / 16 * 11;

    /** An idle queue counts 4,500 bytes, and is promised 2,500 more, but all together at most half of what they leave. */
    @ParameterizedTest
    @CsvSource({"0, 300000", "37, 300000", "40, 293750", "45, 288750"})
    void theLimitLeavesAThirtySecondBesideWhatIsPromisedToIdleQueues(int queues, long limit) {
        IntStream.range(0, queues).forEach(queue -> apply(new Command.Configure("q" + queue, 0, 0)));
        capacity.refresh();

        assertThat(capacity.limit()).isEqualTo(limit);
    }

    @Test
    void aLargeQueueSendsUpToHalfOfTheHeapAndDrainsUpToFiveEighths() {
        apply(delayed("q", 12_000));
        var twice = Collections.nCopies(2, new SendingCommand.TargetedSend("q", delayed()));

        assertThat(usedAtBoundary(sendDelayed())).isEqualTo(300_000);
        assertThat(usedAtBoundary(ackAndSend(twice))).isEqualTo(375_000);
    }

    @Test
    void aFullQueueRefusesEveryOptionThatTracksAMessage() {
        fillWithDelayed("q");
        var named = PLAIN.withHeaders(Map.of(ReservedHeaders.NAME, "n"));

        assertThat(List.of(
                        delayed(),
                        new OutgoingMessage(GROUPED, -1, -1),
                        new OutgoingMessage(PLAIN, -1, 1_000),
                        new OutgoingMessage(PLAIN, -1, -1, new Scheduling(1, Scheduling.OnName.UNNAMED, false)),
                        new OutgoingMessage(named, -1, -1, new Scheduling(0, Scheduling.OnName.REPLACE, false))))
                .allMatch(message -> isRejected(new SendingCommand.SendEach("q", List.of(message))));
        assertThat(isRejected(new Command.Send("q", PLAIN))).isFalse();
    }

    @Test
    void onlyASmallQueueHasAnOverdraft() {
        apply(delayed("q", 9_000));
        apply(delayed("medium", 2_000));
        apply(delayed("small", 100));
        long unit = (heldBy("q") + heldBy("medium") + heldBy("small")) / 256;

        assertThat(usedAtBoundary(delayed("medium", 1))).isEqualTo(endOfShare("medium", 32));
        assertThat(usedAtBoundary(delayed("small", 1))).isEqualTo(endOfShare("small", 32) + 2 * unit);
    }

    @Test
    void aSmallTenantOfALargeQueueHasALargerOverdraft() {
        apply(sendAs("large", 9_000));
        Command send = sendAs("new", 1);
        long needed = Growth.of(send, state::stats).bytes();

        // The tenant may add 8/9 of the room of its queue.
        assertThat(usedAtBoundary(send)).isEqualTo(300_000 + 3 * (heldBy("q") / 256) - needed / 8);
    }

    @Test
    void aTenantThatItsRequestWouldMakeLargeHasNoOverdraft() {
        apply(sendAs("large", 9_000));
        Command send = sendAs("new", (int) heldBy("q") / 4 / 48 + 1);
        long needed = Growth.of(send, state::stats).bytes();

        assertThat(usedAtBoundary(send)).isEqualTo(300_000 - needed / 8);
    }

    @Test
    void aShareEndsBeforeWhatIsPromisedToAnIdleQueue() {
        apply(delayed("medium", 2_000));
        apply(new Command.Configure("idle", 0, 0));

        assertThat(usedAtBoundary(delayed("medium", 1))).isEqualTo(endOfShare("medium", 32) - 2_500);
    }

    @ParameterizedTest
    @CsvSource({"600000, 1, 195", "600000, 3, 65", "600000, 200, 1", "8000000, 1, 1000"})
    void inAFullHeapEachQueueLeasesItsPartOfTheReserve(long heap, int queues, int leases) {
        capacity = new HeapCapacity(new HeapBudget(heap), new QueueUsages(() -> this.state), () -> 0);
        apply(new Command.SendAll("q", Collections.nCopies(2_000, PLAIN)));
        IntStream.range(1, queues).forEach(queue -> apply(new Command.Configure("idle" + queue, 0, 0)));
        capacity.setLogIndexBytes(heap);
        capacity.refresh();
        var lease = new DeliveryCommand.Lease("q", 2_000, 0, 0, 7);

        Command restricted = capacity.restrict(lease, state::stats);

        assertThat(restricted).isEqualTo(lease.withMax(leases));
        assertThat(rejection(restricted)).isNull();
        apply(restricted);
        assertThat(isRejected(lease)).isTrue();
    }

    /** A queue may hold twice what remains beside the margin. */
    private long endOfShare(String queue, long more) {
        return CAPACITY - CAPACITY / 64 - (heldBy(queue) + more + 1) / 2;
    }

    private long heldBy(String queue) {
        return state.usage(queue).chargedHeap();
    }

    /** Returns the most that the state, the bytes in flight and the command may take together. */
    private long usedAtBoundary(Command command) {
        long admitted = 0;
        long refused = 600_000;
        while (refused - admitted > 1) {
            Growth inFlight = Growth.of(delayed("other", 1), state::stats);
            inFlight.heap.bytes = (admitted + refused) / 2;
            capacity.reserve(inFlight);
            if (isRejected(command)) {
                refused = inFlight.heap.bytes;
            } else {
                admitted = inFlight.heap.bytes;
            }
            capacity.release(inFlight);
        }
        return capacity.used() + admitted + Growth.of(command, state::stats).bytes();
    }
}
