package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.deadLetterQueue;
import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The maintenance of the log in a simulated cluster whose disks fill up. A segment has 256 KiB in place of 17. */
@Tag("deterministic")
@Tag("gate")
class FullDiskScenariosTest {
    private static final int SEGMENT = 256 << 10;
    private static final int DISK = 40 * SEGMENT;
    private static final int MESSAGE = 20_000;

    private NodeScenario scenario;
    private long number;

    /** With three voters, only the followers have small disks. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void rewritesThatFreeNothingLeaveTheSpaceForDraining(int voters) {
        start(voters);
        if (voters > 1) {
            scenario.leader().disk.capacity(10L * DISK);
        }
        fill("orders", "orders", "archive");

        rejectFirstAndAckOthers("orders", 35);
        scenario.advance(20);

        assertThat(scenario.nodes.members)
                .allSatisfy(member -> assertThat(member.disk.usableBytes()).isGreaterThan(SEGMENT));
        rejectFirstAndAckOthers("archive", 0);
        awaitUsedBelow(DISK / 2);
    }

    @Test
    void aLoneQueueIsRewrittenForAsLongAsThatFreesSpace() {
        start(1);
        fill("orders");

        rejectFirstAndAckOthers("orders", 35);

        awaitUsedBelow(DISK / 2);
    }

    @Test
    void aCheapRewriteFollowsOthersThatFreedNothing() {
        start(1);
        apply(new SendingCommand.SendEach("jobs", List.of(new SendingCommand.OutgoingMessage(body(8), 3_600_000, -1))));
        for (int i = 0; i < DISK / 4 / MESSAGE; i++) {
            apply(new Command.Send("jobs", body(MESSAGE)));
        }
        fill("orders", "orders", "archive");
        rejectFirstAndAckOthers("orders", 35);
        scenario.advance(20);
        long used = scenario.leader().disk.used();

        apply(new Command.Take("jobs", DISK / 4 / MESSAGE));

        scenario.within(60, () -> scenario.leader().disk.used() < used - DISK / 8);
    }

    /** The queue's oldest message stays in the same segment, and the other queue has far more messages than were taken. */
    @Test
    void aSegmentIsFreedAlthoughNoQueueHasLeftIt() {
        start(1);
        apply(new Command.SendAll(
                "events", Stream.generate(() -> body(8)).limit(500).toList()));
        for (int queue = 0; queue < 20; queue++) {
            apply(new Command.SendAll("q" + queue, List.of(body(SEGMENT * 7 / 8), body(8))));
        }
        scenario.advance(30);

        IntStream.range(0, 20).forEach(queue -> apply(new Command.Take("q" + queue, 1)));

        awaitUsedBelow(6 * SEGMENT);
    }

    /** The free space falls by a whole segment at once, which must not take the room of small queues with that of the source. */
    @Test
    void deadLettersThatFillTheDiskLeaveRoomForASmallQueue() {
        start(1);
        apply(new Command.Configure("dead", 0, 0));
        apply(deadLetterQueue("scans", "dead"));
        apply(new Command.Send("orders", body(2_000)));

        for (int refusals = 0; refusals < 3; ) {
            if (trySend("scans", MESSAGE)) {
                refusals = 0;
                rejectFirstAndAckOthers("scans", 100);
            } else {
                refusals++;
                scenario.advance(1);
            }
        }

        assertThat(trySend("orders", 100)).isTrue();
        SimulatedMember node = scenario.leader();
        assertThat(node.core.capacity.disk.spaceOf(node.incarnation())).isGreaterThan(SEGMENT + DISK / 64);
    }

    private void start(int voters) {
        scenario = new NodeScenario(voters);
        scenario.nodes.logOptions =
                LogOptions.defaults().withSegmentBytes(SEGMENT).withTailCacheBytes(SEGMENT);
        for (SimulatedMember member : scenario.nodes.members) {
            scenario.nodes.crash(member, false);
            member.disk.capacity(DISK);
            scenario.nodes.start(member);
        }
        scenario.awaitLeader();
        scenario.advance(4);
    }

    /** Sends to the queues in turn, until one is refused. */
    private void fill(String... queues) {
        int sent = 0;
        while (trySend(queues[sent % queues.length], MESSAGE)) {
            sent++;
        }
    }

    /** Returns false if admission refuses the send for lack of disk space. */
    private boolean trySend(String queue, int bytes) {
        var result = CapacityScenariosTest.submit(scenario.leader(), new Command.Send(queue, body(bytes)));
        scenario.within(20, result::isDone);
        if (result.isCompletedExceptionally()) {
            assertThat(failureOf(result)).isInstanceOf(StorageFullException.class);
            return false;
        }
        scenario.step(3); // members report their space only once a second
        return true;
    }

    private void rejectFirstAndAckOthers(String queue, int rejectedPercent) {
        long waiting = scenario.leader().core.state().stats(queue).depth();
        for (long done = 0; done < waiting; ) {
            var leased = (Result.Leased) apply(new DeliveryCommand.Lease(queue, 5, 0, 0, 7));
            apply(done < waiting * rejectedPercent / 100 ? rejectionOf(queue, leased) : ackOf(queue, leased));
            done += leased.count();
        }
    }

    private void awaitUsedBelow(long bytes) {
        scenario.within(60, () -> scenario.nodes.members.stream().allMatch(member -> member.disk.used() < bytes));
    }

    private MessageBody body(int bytes) {
        return numbered(bytes, ++number, "", Map.of());
    }

    private Result apply(Command command) {
        return scenario.apply(scenario.leader(), command, 20);
    }
}
