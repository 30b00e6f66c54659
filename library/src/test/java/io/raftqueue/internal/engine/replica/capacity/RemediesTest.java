package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.base.text.UsagePart.APPLICATION;
import static io.raftqueue.internal.base.text.UsagePart.DEAD_LETTERS;
import static io.raftqueue.internal.base.text.UsagePart.KEYS;
import static io.raftqueue.internal.base.text.UsagePart.LABELS;
import static io.raftqueue.internal.base.text.UsagePart.MESSAGES;
import static io.raftqueue.internal.base.text.UsagePart.OTHER_FILES;
import static io.raftqueue.internal.base.text.UsagePart.QUEUES;
import static io.raftqueue.internal.base.text.UsagePart.REQUESTS;
import static io.raftqueue.internal.base.text.UsagePart.RESULTS;
import static io.raftqueue.internal.base.text.UsagePart.RETRY_RECORDS;
import static io.raftqueue.internal.base.text.UsagePart.TRACKED_MESSAGES;
import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.EXPIRY_TIMES;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.FIRST_PROGRESS;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.JVM_HEAP;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.LARGE_BATCH;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.LEASE;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.LOG_INDEX;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.NEW_QUEUE;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.NOTES;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.NO_DISK;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.NO_HEAP;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.QUEUE_DISK;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.QUEUE_HEAP;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.TENANT_DISK;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.TENANT_HEAP;
import static io.raftqueue.internal.engine.replica.capacity.CapacityRefusal.WATERMARK;
import static io.raftqueue.internal.engine.replica.capacity.SmallHeapFixture.PLAIN;
import static io.raftqueue.internal.engine.replica.capacity.SmallHeapFixture.delayed;
import static io.raftqueue.internal.engine.replica.capacity.SmallHeapFixture.keyed;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoreProgress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Brings about each refusal and alert for the heap and the disk, follows each alternative of its advice, and sees it end. In every
 * case, the queues whose names begin with {@code q} have the part that is too large.
 */
@Tag("deterministic")
@Tag("gate")
class RemediesTest {
    private static final MessageBody LARGE = new MessageBody(new byte[20_000], "", Map.of(), 0, null);
    private static final MessageBody NOTE = new MessageBody(new byte[4_000], "", Map.of(), 0, null);
    private static final Map<String, String> OF_ACME = Map.of(ReservedHeaders.TENANT, "acme");
    private static final Set<CapacityRefusal> OF_DISK = Set.of(QUEUE_DISK, TENANT_DISK, NO_DISK, NOTES, WATERMARK);
    private static final Set<UsagePart> OF_MESSAGES = Set.of(MESSAGES, TRACKED_MESSAGES, DEAD_LETTERS);

    /**
     * @param cause the part whose remedy the refusal must give
     * @param alerts whether operators get an alert, which must give the same remedy
     * @param setUp returns the refused command
     */
    record Case(CapacityRefusal refusal, UsagePart cause, boolean alerts, Function<SmallNode, Command> setUp) {}

    private static final List<Case> CASES = List.of(
            new Case(QUEUE_HEAP, KEYS, true, node -> node.fill(n -> keys("q", n, Map.of()))),
            new Case(QUEUE_HEAP, KEYS, true, RemediesTest::keysOfATopic),
            new Case(QUEUE_HEAP, TRACKED_MESSAGES, true, node -> node.fill(n -> delayed("q", 20))),
            new Case(QUEUE_HEAP, DEAD_LETTERS, true, node -> afterOutage(node, delayed("q", 1))),
            new Case(QUEUE_HEAP, LABELS, true, RemediesTest::labels),
            new Case(QUEUE_HEAP, REQUESTS, false, RemediesTest::largeBatchToASmallQueue),
            new Case(
                    QUEUE_HEAP,
                    QUEUES,
                    true,
                    node -> besideManyQueues(node, () -> node.fill(n -> keys("mails", n, Map.of())))),
            new Case(QUEUE_HEAP, UsagePart.LOG_INDEX, true, RemediesTest::keysBesideALargeIndex),
            new Case(QUEUE_HEAP, RETRY_RECORDS, true, RemediesTest::sendsBesideRetryRecords),
            new Case(TENANT_HEAP, KEYS, true, node -> node.fill(n -> keys("q", n, OF_ACME))),
            new Case(TENANT_HEAP, TRACKED_MESSAGES, true, node -> node.fill(n -> ofTenant(PLAIN, 20))),
            new Case(TENANT_HEAP, DEAD_LETTERS, true, node -> rejectingAll(node, n -> ofTenant(PLAIN, 50))),
            new Case(NO_HEAP, KEYS, true, node -> afterKeysBeyondEveryLimit(node, keyed("other", 0))),
            new Case(NO_HEAP, REQUESTS, false, node -> delayed("other", 12_000)),
            new Case(LEASE, DEAD_LETTERS, true, node -> afterOutage(node, SmallNode.lease("q"))),
            new Case(LEASE, QUEUES, true, RemediesTest::leaseAfterARestartWithLessHeap),
            new Case(FIRST_PROGRESS, TRACKED_MESSAGES, true, RemediesTest::firstProgress),
            new Case(EXPIRY_TIMES, MESSAGES, true, RemediesTest::expiryTimes),
            new Case(LOG_INDEX, UsagePart.LOG_INDEX, false, RemediesTest::largeIndex),
            new Case(NEW_QUEUE, QUEUES, true, node -> node.fill(n -> new Command.Configure("q" + n, 0, 0))),
            new Case(
                    NEW_QUEUE, KEYS, true, node -> afterKeysBeyondEveryLimit(node, new Command.Configure("new", 0, 0))),
            new Case(JVM_HEAP, APPLICATION, false, RemediesTest::fullJvm),
            new Case(LARGE_BATCH, REQUESTS, false, RemediesTest::batchBeyondTheSmallestVoter),
            new Case(QUEUE_DISK, MESSAGES, true, node -> node.fill(n -> new Command.Send("q", LARGE))),
            new Case(QUEUE_DISK, DEAD_LETTERS, true, node -> rejectingAll(node, n -> new Command.Send("q", LARGE))),
            new Case(QUEUE_DISK, RESULTS, true, RemediesTest::results),
            new Case(QUEUE_DISK, OTHER_FILES, false, RemediesTest::otherFiles),
            new Case(TENANT_DISK, MESSAGES, true, node -> node.fill(n -> ofTenant(LARGE, 1))),
            new Case(TENANT_DISK, DEAD_LETTERS, true, node -> rejectingAll(node, n -> ofTenant(LARGE, 1))),
            new Case(NO_DISK, MESSAGES, true, node -> afterLargeMessages(node, 20_000)),
            new Case(NO_DISK, REQUESTS, false, node -> new Command.SendAll("other", Collections.nCopies(250, LARGE))),
            new Case(NOTES, DEAD_LETTERS, true, RemediesTest::errorTexts),
            new Case(WATERMARK, MESSAGES, true, node -> afterLargeMessages(node, 0)),
            new Case(WATERMARK, OTHER_FILES, false, RemediesTest::otherFilesUpToTheWatermark));

    /** Returns each way to follow the remedy of a part. */
    private static List<Named<Consumer<SmallNode>>> waysToFree(UsagePart part) {
        return switch (part) {
            case KEYS -> List.of(Named.of("shorten the window", node -> node.shorten(Setting.DEDUPLICATION_WINDOW)));
            case RESULTS -> List.of(Named.of("keep them shorter", node -> node.shorten(Setting.KEEP_OUTCOMES)));
            case MESSAGES, TRACKED_MESSAGES ->
                List.of(
                        Named.of("consume", SmallNode::consume),
                        Named.of("purge", node -> node.applyToEach(Command.Purge::new)));
            case LOG_INDEX -> List.of(Named.of("consume", SmallNode::consume));
            case DEAD_LETTERS ->
                List.of(
                        Named.of("requeue and consume", SmallNode::requeueAndConsume),
                        Named.of("delete", node -> node.untilNoneIsDead(DeliveryCommand.PurgeDead::new)));
            case LABELS -> List.of(Named.of("remove tags", node -> node.applyToEach(RemediesTest::removeLabels)));
            case QUEUES -> List.of(Named.of("delete queues", node -> node.applyToEach(Command.DeleteQueue::new)));
            case RETRY_RECORDS -> List.of(Named.of("wait", SmallNode::awaitExpiryOfRecords));
            case REQUESTS -> List.of(Named.of("send less", node -> node.sendsSingly = true));
            case APPLICATION -> List.of(Named.of("release memory", node -> node.applicationBytes = 0));
            case OTHER_FILES -> List.of(Named.of("remove files", node -> node.otherFileBytes = 0));
        };
    }

    static Stream<Arguments> advice() {
        return CASES.stream().flatMap(each -> {
            var ways = new ArrayList<>(waysToFree(each.cause));
            ways.add(
                    OF_DISK.contains(each.refusal)
                            ? Named.of(UsagePart.MORE_DISK, node -> node.diskBytes *= 4)
                            : Named.of(UsagePart.MORE_HEAP, SmallNode::restartWithMoreHeap));
            return ways.stream().map(way -> Arguments.of(Named.of(each.refusal + " by " + each.cause, each), way));
        });
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource("advice")
    void followingTheAdviceEndsTheRefusalAndTheAlert(Case each, Consumer<SmallNode> follow) {
        var node = new SmallNode();
        boolean ofDisk = OF_DISK.contains(each.refusal);
        Command refused = each.setUp.apply(node);

        RaftQueueException refusal = node.refusal(refused);
        assertThat(refusal).hasMessageContaining(each.refusal.stillWorks());
        assertThat(refusal.getMessage()).matches(each.refusal.start(".*", ".*") + "\\. .*");
        assertAdvises(refusal.getMessage(), each.cause, ofDisk);
        Shortage alert = node.alert(ofDisk);
        assertThat(alert != null).as("an alert: %s", alert).isEqualTo(each.alerts);
        if (alert != null) {
            assertAdvises(alert.remedy(), each.cause, ofDisk);
        }

        follow.accept(node);

        assertThat(node.refusal(refused)).isNull();
        if (each.cause == DEAD_LETTERS) {
            node.awaitExpiryOfRecords(); // each removed dead letter has left one, and the alert now says so
        }
        assertThat(node.alert(ofDisk)).isNull();
    }

    private static void assertAdvises(String text, UsagePart cause, boolean ofDisk) {
        assertThat(text)
                .contains(cause.remedy())
                .containsIgnoringCase(ofDisk ? UsagePart.MORE_DISK : UsagePart.MORE_HEAP);
        if (!OF_MESSAGES.contains(cause)) {
            assertThat(text).doesNotContainIgnoringCase("purge", "delete them");
        }
    }

    @Test
    void everyRefusalAndEveryRemedyHasACase() {
        assertThat(CASES).extracting(Case::refusal).contains(CapacityRefusal.values());
        assertThat(CASES).extracting(Case::cause).contains(UsagePart.values());
    }

    @Test
    void aRefusalAndTheAlertGiveTheSameFigures() {
        var node = new SmallNode();
        Command refused = node.fill(n -> keys("q", n, Map.of()));

        String ofQueue = ByteText.of(node.state.usage("q").chargedHeap()) + ", mostly for idempotency keys";
        String ofAll = "All queues take " + ByteText.of(node.heap.used()) + ", and the limit for large ones is "
                + ByteText.of(SmallNode.HEAP / 2);
        assertThat(node.refusal(refused)).hasMessageContainingAll(ofQueue, ofAll);
        assertThat(node.alert(false).description()).contains(ofQueue, ofAll);
    }

    @Test
    void aRefusedLeaseGivesTheHigherLimit() {
        var node = new SmallNode();

        assertThat(node.refusal(afterOutage(node, SmallNode.lease("q"))))
                .hasMessageContaining("the limit for large ones is " + ByteText.of(SmallNode.HEAP / 8 * 5));
    }

    /** Returns a batch of twenty messages with new keys. */
    private static Command keys(String queue, int batch, Map<String, String> headers) {
        return new SendEach(
                queue,
                IntStream.range(0, 20)
                        .mapToObj(n -> new OutgoingMessage(
                                new MessageBody(new byte[1], "", headers, 0, batch + "-" + n), -1, -1))
                        .toList());
    }

    private static Command ofTenant(MessageBody message, int count) {
        var outgoing = new OutgoingMessage(message.withHeaders(OF_ACME), -1, -1);
        return new SendEach("q", Collections.nCopies(count, outgoing));
    }

    private static Command keysOfATopic(SmallNode node) {
        node.apply(subscribe("q", subscriber("billing", false)));
        return node.fill(n -> keys("q", n, Map.of()));
    }

    private static Command afterKeysBeyondEveryLimit(SmallNode node, Command refused) {
        IntStream.range(0, 400).forEach(n -> node.apply(keys("q", n, Map.of())));
        return refused;
    }

    /** Fails plain messages until no more can be leased. */
    private static Command afterOutage(SmallNode node, Command refused) {
        do {
            node.apply(new Command.SendAll("q", Collections.nCopies(100, PLAIN)));
        } while (node.fail("q", null));
        return refused;
    }

    private static Command rejectingAll(SmallNode node, IntFunction<Command> sends) {
        return node.fill(n -> {
            node.fail("q", null);
            return sends.apply(n);
        });
    }

    private static Command labels(SmallNode node) {
        return node.fill(n -> label("q" + n % 8, Map.of("tag:" + n / 8, "v".repeat(500)), Set.of()));
    }

    private static Command removeLabels(String queue) {
        return label(
                queue,
                Map.of(),
                Set.copyOf(IntStream.range(0, 50).mapToObj(n -> "tag:" + n).toList()));
    }

    private static Command label(String queue, Map<String, String> put, Set<String> remove) {
        return new Command.Configure(
                queue, Map.of(), new ConfigureOptions(ConfigureOptions.Precondition.NONE, null, put, remove, 0));
    }

    private static Command largeBatchToASmallQueue(SmallNode node) {
        node.apply(delayed("q", 100));
        return delayed("q", 12_000);
    }

    private static Command besideManyQueues(SmallNode node, Supplier<Command> refused) {
        IntStream.range(0, 60).forEach(n -> node.apply(new Command.Configure("q" + n, 0, 0)));
        return refused.get();
    }

    private static Command leaseAfterARestartWithLessHeap(SmallNode node) {
        node.apply(new Command.SendAll("mails", Collections.nCopies(100, PLAIN)));
        node.fail("mails", null);
        node.apply(new Command.Send("mails", PLAIN));
        IntStream.range(0, 95).forEach(n -> node.apply(new Command.Configure("q" + n, 0, 0)));
        return SmallNode.lease("mails");
    }

    private static Command keysBesideALargeIndex(SmallNode node) {
        node.indexBytesPerMessage = 135;
        node.apply(new Command.SendAll("q", Collections.nCopies(1_000, PLAIN)));
        IntStream.range(0, 15).forEach(n -> node.apply(new Command.Configure("idle" + n, 0, 0)));
        return node.fill(n -> delayed("mails", 20));
    }

    /** Messages that are acknowledged after a redelivery leave such records. */
    private static Command sendsBesideRetryRecords(SmallNode node) {
        for (int round = 0; round < 140; round++) {
            node.apply(new Command.SendAll("q", Collections.nCopies(100, PLAIN)));
            node.fail("q", null);
            node.requeueAndConsume();
        }
        return node.fill(n -> delayed("mails", 20));
    }

    private static Command largeIndex(SmallNode node) {
        node.indexBytesPerMessage = 100;
        return node.fill(n -> new Command.SendAll("q", Collections.nCopies(100, PLAIN)));
    }

    private static Command firstProgress(SmallNode node) {
        node.apply(new Command.SendAll("q", Collections.nCopies(300, PLAIN)));
        var leased = (Result.Leased) node.apply(new DeliveryCommand.Lease("q", 300, 3_600_000, 0, 7));
        node.fill(n -> delayed("q", 20));
        node.apply(delayed("q", 1_000));
        return node.fill(n ->
                new StoreProgress("q", leased.queueUid(), deliveries(leased).get(n), PLAIN));
    }

    private static Command expiryTimes(SmallNode node) {
        IntStream.range(0, 20)
                .forEach(n -> node.apply(new Command.Configure("q" + n, Map.of(Setting.TIME_TO_LIVE, 10_000_000L))));
        node.apply(delayed("q", 15_000));
        return node.fill(n -> {
            node.time += n % 20 == 0 ? 100_001 : 0;
            return new Command.Send("q" + n % 20, PLAIN);
        });
    }

    private static Command fullJvm(SmallNode node) {
        node.apply(delayed("q", 3_000));
        node.applicationBytes = SmallNode.HEAP / 10 * 9;
        return delayed("q", 1);
    }

    private static Command batchBeyondTheSmallestVoter(SmallNode node) {
        node.diskBytes = 1L << 30;
        node.heap.setSmallestVoter("small", SmallNode.HEAP - 1);
        return new Command.SendAll("q", Collections.nCopies(1_300, LARGE));
    }

    private static Command results(SmallNode node) {
        node.apply(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 3_600_000L)));
        return node.fill(n -> {
            node.apply(new Command.Send("q", PLAIN));
            var leased = (Result.Leased) node.apply(SmallNode.lease("q"));
            var ack = ackOf("q", leased);
            node.apply(new AckWithResults(ack, List.of(0), List.of(LARGE)));
            return new Command.Send("q", NOTE);
        });
    }

    private static Command otherFiles(SmallNode node) {
        node.otherFileBytes = node.diskBytes - SmallNode.EMPTY_LOG_BYTES - 30_000;
        return node.fill(n -> new Command.Send("q", NOTE));
    }

    private static Command otherFilesUpToTheWatermark(SmallNode node) {
        node.apply(new Command.Send("q", NOTE));
        node.otherFileBytes = node.diskBytes;
        return new Command.Send("q", PLAIN);
    }

    /** Leaves this much space, as growth without admission may do. */
    private static Command afterLargeMessages(SmallNode node, long space) {
        while (node.space() > space) {
            node.apply(new Command.Send("q", LARGE));
        }
        return new Command.Send("other", new MessageBody(new byte[100_000], "", Map.of(), 0, null));
    }

    private static Command errorTexts(SmallNode node) {
        node.apply(new Command.Send("q", PLAIN));
        var job = (Result.Leased) node.apply(new DeliveryCommand.Lease("q", 1, 3_600_000, 0, 7));
        while (node.space() > 50_000) {
            node.apply(new Command.SendAll("q", Collections.nCopies(1, PLAIN)));
            node.fail("q", NOTE);
        }
        return new StoreProgress("q", job.queueUid(), deliveries(job).get(0), NOTE);
    }
}
