package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The heap, the disk space and the work of more outcomes than a script can show. */
@Tag("deterministic")
@Tag("heavy")
class ManyOutcomesTest {
    private static final long HOUR = 3_600_000;

    private final StateWithLog queues = new StateWithLog();
    private final Random random = new Random(1);

    ManyOutcomesTest() {
        queues.set("q", Setting.KEEP_OUTCOMES, HOUR);
    }

    private List<Delivery> sendAndLease(int count) {
        queues.apply(new Command.SendAll("q", Collections.nCopies(count, body("job", 3))));
        List<Delivery> leased = new ArrayList<>(queues.lease("q", count));
        Collections.shuffle(leased, random);
        queues.time += 50;
        return leased;
    }

    private void ackWithResults(List<Delivery> deliveries) {
        queues.apply(withResults(deliveries));
    }

    private Command withResults(List<Delivery> deliveries) {
        return new AckWithResults(
                new DeliveryCommand.Ack("q", queues.uid("q"), deliveries),
                IntStream.range(0, deliveries.size()).boxed().toList(),
                deliveries.stream()
                        .map(each -> body("result " + each.id(), 20 + random.nextInt(100)))
                        .toList());
    }

    private StoredOutcome outcome(long id) {
        return queues.state.outcome(new OutcomeLookup("q", id));
    }

    private String result(long id) {
        return StateWithLog.text(
                queues.read(outcome(id).bodyQueue(), outcome(id).body()));
    }

    private OutcomeStats stats() {
        return queues.state.stats("q").outcomes();
    }

    @Test
    void successesInAnyOrderAreOneRowForEachSlotOfTime() {
        for (int round = 0; round < 20; round++) {
            queues.ack("q", sendAndLease(500));
            queues.time += HOUR / 1_000;
        }
        assertThat(stats().kept()).isEqualTo(10_000);
        assertThat(queues.state.outcomeBudget().countedBytes()).isLessThanOrEqualTo(3 * OutcomeBudget.ROW_BYTES);
    }

    @Test
    void resultsTakeAboutWhatTheyCountAndExpireInSteps() {
        for (int round = 0; round < 50; round++) {
            ackWithResults(sendAndLease(200));
        }
        OutcomeBudget budget = queues.state.outcomeBudget();
        assertThat(budget.heapBytes()).isPositive().isLessThanOrEqualTo(budget.countedBytes());
        queues.restart();
        assertThat(result(4_711)).isEqualTo("result 4711");

        queues.time += HOUR + HOUR / 50;
        assertThat(queues.finishDueWork()).isEqualTo(5);
        assertThat(stats()).isEqualTo(OutcomeStats.NONE);
        assertThat(queues.state.outcomeBudget().heapBytes()).isZero();
        assertThat(queues.bodiesInLog()).isZero();
    }

    /** The limit of a member leaves room for half as much again. */
    @Test
    void scatteredResultsTakeLittleMoreThanTheyCount() {
        queues.set("q", Setting.KEEP_OUTCOMES, 240 * HOUR);
        queues.set("q", Setting.LEASE, 12 * HOUR);
        List<Delivery> leased = sendAndLease(1_000);
        for (int round = 0; round < 7; round++) {
            leased.addAll(sendAndLease(1_000));
        }
        Collections.shuffle(leased, random);
        for (int from = 0; from < leased.size(); from += 20) {
            queues.time += 100_000;
            ackWithResults(leased.subList(from, from + 20));
        }
        queues.apply(new LimitOutcomes("q", 2_000 * OutcomeBudget.ROW_BYTES));
        queues.finishDueWork();

        OutcomeBudget budget = queues.state.outcomeBudget();
        assertThat(stats().kept()).isEqualTo(2_000);
        assertThat(budget.heapBytes()).isLessThanOrEqualTo(budget.countedBytes() * 3 / 2);
    }

    @Test
    void lowerLimitIsReachedInStepsAndAcksGoOn() {
        for (int round = 0; round < 7; round++) {
            ackWithResults(sendAndLease(1_000));
        }
        queues.apply(new LimitOutcomes("q", 1_000 * OutcomeBudget.ROW_BYTES));
        assertThat(stats().kept()).isEqualTo(5_000);
        assertThat(queues.finishDueWork()).isEqualTo(2);

        ackWithResults(sendAndLease(1_000));
        assertThat(stats().forgotten()).isEqualTo(7_000);
        assertThat(outcome(7_000).kind()).isEqualTo(OutcomeKind.UNKNOWN);
        assertThat(result(7_001)).isEqualTo("result 7001");
        assertThat(queues.bodiesInLog()).isEqualTo(1_000);
    }

    @Test
    void largePurgeCancelsAtOnce() {
        queues.send("q", 9_000, i -> new OutgoingMessage(body("job", 3), i % 2 == 0 ? HOUR : -1, -1));
        queues.apply(new Command.Purge("q"));
        assertThat(stats().kept()).isLessThan(9_000);
        for (int step = 0; step < 2; step++) {
            queues.restart();
            assertThat(LongStream.rangeClosed(1, 9_000)
                            .mapToObj(id -> outcome(id).kind()))
                    .containsOnly(OutcomeKind.CANCELLED);
            assertThat(outcome(9_001).kind()).isEqualTo(OutcomeKind.UNKNOWN);
            queues.finishDueWork();
        }
        assertThat(stats().kept()).isEqualTo(9_000);
    }

    @Test
    void cleanerRewritesAResultThatPinsErrorTexts() {
        ackWithResults(sendAndLease(1));
        for (int round = 0; round < 20; round++) {
            queues.reject("q", sendAndLease(1), body("error", 1_000));
        }
        queues.apply(new DeliveryCommand.PurgeDead("q"));
        assertThat(queues.bodiesInLog()).isEqualTo(21);

        QueueState.PinningBodies pinning =
                queues.state.findPinningBodies(1, 100).get(0);
        var rewrite = new Rewrite("q", pinning.queueUid(), queues.copies(pinning.bodies()));
        queues.applyAll(List.of(rewrite, rewrite));
        queues.restart();
        assertThat(queues.bodiesInLog()).isEqualTo(1);
        assertThat(result(1)).isEqualTo("result 1");
        assertThat(queues.state.findPinningBodies(1, 100)).isEmpty();
    }

    @Test
    void anEntryForgetsAsManyRowsAsItAdds() {
        queues.apply(new LimitOutcomes("q", 10 * OutcomeBudget.ROW_BYTES));
        queues.applyAll(
                Stream.generate(() -> withResults(sendAndLease(1_000))).limit(3).toList());

        assertThat(stats().kept()).isEqualTo(10);
    }

    @Test
    void aForgottenRangeCountsAllItsMessages() {
        queues.ack("q", sendAndLease(5));
        queues.apply(new LimitOutcomes("q", 1));

        assertThat(stats()).isEqualTo(new OutcomeStats(0, 5, 0));
    }

    @Test
    void aDeletedQueueReturnsItsPartOfTheBudget() {
        ackWithResults(sendAndLease(5));
        queues.apply(new Command.DeleteQueue("q"));

        assertThat(queues.state.outcomeBudget().countedBytes()).isZero();
        assertThat(queues.state.outcomeBudget().heapBytes()).isZero();
        assertThat(queues.state.outcomeBudget().largestQueue()).isNull();
    }

    @Test
    void theLastLimitOutlastsItsMember() {
        queues.apply(new LimitOutcomes("q", 2 * OutcomeBudget.ROW_BYTES));
        queues.state.outcomeBudget().retainMembers(Set.of());
        queues.restart();
        ackWithResults(sendAndLease(5));

        assertThat(stats().kept()).isEqualTo(2);
    }

    @Test
    void aRewriteOfAnotherBodyDoesNotReplaceAResult() {
        ackWithResults(sendAndLease(1));
        StoredOutcome stored = outcome(1);
        long uid = queues.uid("q");
        var ofMessage = new Rewritten(1, uid, stored.body(), body("job", 3));
        var ofError = new Rewritten(1, stored.bodyQueue(), stored.body() + 1, body("error", 5));
        Stream.of(ofMessage, ofError).forEach(other -> queues.apply(new Rewrite("q", uid, List.of(other))));

        assertThat(result(1)).isEqualTo("result 1");
    }

    @Test
    void aDeliveryThatAnAckNamesTwiceKeepsItsFirstResult() {
        var ack = new DeliveryCommand.Ack(
                "q", queues.uid("q"), Collections.nCopies(2, sendAndLease(1).get(0)));
        queues.apply(new AckWithResults(ack, List.of(0, 1), List.of(body("first", 9), body("second", 9))));

        assertThat(result(1)).isEqualTo("first");
    }

    @Test
    void keysOfOneRangeTakeAboutWhatTheyCountAndExpireInSteps() {
        queues.set("q", Setting.DEDUPLICATION_WINDOW, 0);
        List<OutgoingMessage> keyed = IntStream.rangeClosed(1, 9_000)
                .mapToObj(id -> new MessageBody(new byte[1], "text/plain", Map.of(), 0, "key " + id))
                .map(message -> new OutgoingMessage(message, -1, -1))
                .toList();
        queues.apply(new SendingCommand.SendEach("q", keyed, null));
        queues.apply(new Command.Purge("q"));
        OutcomeBudget budget = queues.state.outcomeBudget();
        assertThat(budget.heapBytes()).isBetween(budget.countedBytes() / 2, budget.countedBytes());
        queues.restart();
        assertThat(queues.state.outcome(OutcomeLookup.byKey("q", "key 4711"))).isEqualTo(outcome(4_711));

        queues.time += HOUR + HOUR / 50;

        assertThat(queues.finishDueWork()).isEqualTo(5);
        assertThat(queues.state.outcomeBudget().heapBytes()).isZero();
    }
}
