package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class DiskCapacityTest {
    private static final UUID MEMBER = new UUID(1, 1);
    private static final byte[] PAYLOAD = new byte[100_000];

    private final QueueState state = new QueueState();
    private final QueueUsages usages = new QueueUsages(() -> state);
    private final DiskCapacity capacity = new DiskCapacity(usages, () -> 0);

    @ParameterizedTest
    @CsvSource({", other", "large, q"})
    void loneUserGetsAboutNineTenthsOfTheSpaceAndLeavesRoomForTheNext(String tenant, String nextQueue) {
        capacity.refresh(List.of(MEMBER));
        capacity.setLayout(0, 17L * PAYLOAD.length); // as on a disk of a gigabyte
        capacity.onSpace(MEMBER, 1_000L * PAYLOAD.length);

        assertThat(fill("q", tenant)).isBetween(890, 970);
        assertThat(fill(nextQueue, "small")).isGreaterThan(15);
    }

    /** The log allocates a whole segment at once, which would reach the watermark if less were left. */
    @Test
    void largeMessagesForManyEmptyQueuesLeaveASegmentToTinyQueues() {
        long segment = 170L * PAYLOAD.length;
        capacity.refresh(List.of(MEMBER));
        capacity.setLayout(0, segment);
        capacity.onSpace(MEMBER, 1_000L * PAYLOAD.length);

        assertThat(IntStream.range(0, 1_000)
                        .filter(queue -> trySend("q" + queue, null, PAYLOAD))
                        .count())
                .isGreaterThan(800);

        assertThat(capacity.spaceOf(MEMBER)).isGreaterThanOrEqualTo(segment);
        assertThat(trySend("healthy", null, new byte[1_000])).isTrue();
    }

    @Test
    void anEmptyQueueAmongIdleOnesTakesALargeMessageFromTheMargin() {
        capacity.refresh(List.of(MEMBER));
        capacity.setLayout(0, 17L * PAYLOAD.length);
        capacity.onSpace(MEMBER, 1_000L * PAYLOAD.length);
        IntStream.range(0, 1_000).forEach(queue -> trySend("idle" + queue, null, new byte[1]));
        List.of("q", "r", "s").forEach(queue -> fill(queue, null));

        assertThat(trySend("s", null, PAYLOAD)).isFalse();
        assertThat(trySend("idle0", null, new byte[256_000])).isTrue();
    }

    @Test
    void messagesThatSubscribersShareDoNotLetASmallQueueReachTheWatermark() {
        assertThat(fill("copies", null)).isEqualTo(1_000);
        capacity.setLogBytes(10L * PAYLOAD.length); // as if a hundred subscribers shared them
        capacity.refresh(List.of(MEMBER));
        capacity.onSpace(MEMBER, 10L * PAYLOAD.length);

        assertThat(fill("small", null)).isBetween(1, 9);
    }

    /** The ack of a subscriber frees nothing, so the queues do not grow although the log does. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theResultsOfManyQueuesStopBeforeTheWatermark(boolean inFlight) {
        capacity.refresh(List.of(MEMBER));
        capacity.onSpace(MEMBER, 20L * PAYLOAD.length);
        int stored = 0;
        for (int queue = 0; queue < 100; queue++) {
            Command ack = ackWithResult("q" + queue);
            Growth growth = Growth.of(ack, state::stats);
            Command admitted = capacity.restrict(ack, growth);
            assertThat(capacity.rejection(admitted, growth)).isNull();
            capacity.reserve(growth);
            stored += admitted.bodies();
            if (!inFlight) {
                capacity.onBatchApplied(List.of(admitted), CommandCodec.encodedSize(admitted));
                capacity.onApplied(CommandCodec.encodedSize(admitted));
                capacity.release(growth);
            }
        }

        assertThat(stored).isBetween(15, 19);
    }

    /** The queue holds a megabyte, and needs 1/48 of what it holds to be left. */
    @Test
    void anAckThatSendsCountsItsTargetAsHalfItsSize() {
        IntStream.range(0, 10).forEach(message -> trySend("q", null, PAYLOAD));
        capacity.refresh(List.of(MEMBER));
        var message = new MessageBody(new byte[1_000], "", Map.of(), 0, null);
        Command ack = new SendingCommand.AckAndSend(
                "other", 1, new DeliveryCommand.Delivery(1, 1), List.of(new SendingCommand.TargetedSend("q", message)));

        assertThat(leastSpaceFor(new Command.Send("q", message)) - leastSpaceFor(ack))
                .isBetween(10_400L, 10_700L);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "100000, 178900", "17000000, 482700"})
    void theNextSegmentIsEarmarkedUpToAQuarterOfTheDiskAndAnotherUpToASixteenth(long segment, long moreSpace) {
        IntStream.range(0, 10).forEach(message -> trySend("q", null, PAYLOAD));
        capacity.refresh(List.of(MEMBER));
        Command send = new Command.Send("q", new MessageBody(new byte[1], "", Map.of(), 0, null));
        long without = leastSpaceFor(send);

        capacity.setLayout(0, segment);

        assertThat(leastSpaceFor(send) - without).isCloseTo(moreSpace, Percentage.withPercentage(2));
    }

    @ParameterizedTest
    @CsvSource({"100, 100", "100 900, 100", "900 100 500, 500", "100 200 300 400, 200", "500 100 400 200 300, 300"})
    void theSpaceIsWhatAMajorityOfTheVotersHas(String spaces, long expected) {
        List<UUID> voters = new ArrayList<>();
        for (String space : spaces.split(" ", -1)) {
            voters.add(new UUID(2, voters.size()));
            capacity.onSpace(voters.get(voters.size() - 1), Long.parseLong(space));
        }
        capacity.refresh(voters);

        assertThat(capacity.limit()).isEqualTo(expected);
    }

    @Test
    void resultsInFlightCountUntilTheyAreReleased() {
        capacity.refresh(List.of(MEMBER));
        capacity.onSpace(MEMBER, 3L * PAYLOAD.length / 2);
        Command ack = ackWithResult("q");
        Growth growth = Growth.of(ack, state::stats);
        assertThat(capacity.restrict(ack, growth)).isSameAs(ack);

        capacity.reserve(growth);
        assertThat(capacity.admitsSend(PAYLOAD.length)).isFalse();
        capacity.release(growth);
        assertThat(capacity.admitsSend(PAYLOAD.length)).isTrue();
    }

    private static Command ackWithResult(String queue) {
        var ack = new DeliveryCommand.Ack(queue, 1, List.of(new DeliveryCommand.Delivery(1, 1)));
        return new AckWithResults(ack, List.of(0), List.of(new MessageBody(PAYLOAD, "", Map.of(), 0, null)));
    }

    private long leastSpaceFor(Command command) {
        long refused = 0;
        long admitted = 1L << 30;
        while (admitted - refused > 1) {
            long space = (refused + admitted) / 2;
            capacity.onSpace(MEMBER, space);
            boolean fits = capacity.rejection(command, Growth.of(command, state::stats)) == null;
            admitted = fits ? space : admitted;
            refused = fits ? refused : space;
        }
        return admitted;
    }

    /** Returns the number of messages that were admitted. */
    private int fill(String queue, String tenant) {
        int sent = 0;
        while (sent < 1_000 && trySend(queue, tenant, PAYLOAD)) {
            sent++;
        }
        return sent;
    }

    private boolean trySend(String queue, String tenant, byte[] payload) {
        Map<String, String> headers = tenant == null ? Map.of() : Map.of(ReservedHeaders.TENANT, tenant);
        Command send = new Command.Send(queue, new MessageBody(payload, "", headers, 0, null));
        if (capacity.rejection(send, Growth.of(send, state::stats)) != null) {
            return false;
        }
        applyNext(state, 0, send);
        usages.measure();
        capacity.onApplied(CommandCodec.encodedSize(send));
        return true;
    }
}
