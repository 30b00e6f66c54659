package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.deadLetterQueue;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.capacity.DiskCapacity;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.TenantStats;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Admission in a simulated cluster whose members have small or unequal heaps and disks. */
@Tag("deterministic")
class CapacityScenariosTest {
    private static final int SMALL_HEAP = 200_000;
    private static final int SPACE = 2_000_000;
    private static final int WATERMARK = 4_000_000;

    @AutoClose
    final SuppressedLogging silence = new SuppressedLogging();

    private final NodeScenario scenario = new NodeScenario(3);
    private long number;

    @Test
    void smallestVoterLimitsWhatEveryMemberAcceptsEvenWhileItIsDown() {
        SimulatedMember small = scenario.followers().get(0);
        restart(small, SMALL_HEAP);
        scenario.nodes.crash(small, false);
        scenario.advance(5);

        assertThat(fill(() -> keyed(50))).hasMessageContainingAll("queue q has used up", "the heap of " + small.name);
        assertThat(scenario.leader().core.capacity.heap.used()).isBetween(SMALL_HEAP * 4L / 10, SMALL_HEAP * 52L / 100);

        restart(small, 10 * SMALL_HEAP);
        assertThat(refusal(keyed(500))).isNull();
    }

    @Test
    void joinerThatIsTooSmallForTheStateIsRefusedByName() {
        scenario.advance(2);
        assertThat(refusal(keyed(3_000))).isNull();
        SimulatedMember joiner = scenario.nodes.join(new Begin.AwaitJoin());
        restart(joiner, SMALL_HEAP);

        assertThatThrownBy(() -> join(joiner)).hasMessageContaining(joiner.name + " has too little heap");
        assertThat(scenario.leader().core.consensus.member(joiner.incarnation()))
                .isNull();

        restart(joiner, 2 * SMALL_HEAP);
        assertThat(join(joiner)).isEqualTo(JoinOutcome.VOTER);
    }

    @Test
    void laggingMemberRecognizesAKeyThatItHasNotAppliedYet() {
        SimulatedMember lagging = scenario.followers().get(0);
        restart(lagging, SMALL_HEAP);
        Command send = keyed(900);
        scenario.network = (to, message) -> to != lagging;
        Result first = scenario.awaitResult(submit(scenario.leader(), send));

        var other = submit(lagging, keyed(900));
        var retry = submit(lagging, send);
        scenario.step();
        scenario.network = (to, message) -> true;

        assertThat(scenario.awaitResult(retry)).isEqualTo(first);
        assertThat(other).as("it has taken the room").isCompleted();
    }

    @Test
    void retriesOfEveryKindGetTheirFirstAnswerInAFullHeapAndOnAFullDisk() {
        useSmallDisks();
        restart(scenario.followers().get(0), 5 * SMALL_HEAP);
        var delayed = new OutgoingMessage(body(8), 60_000, -1);
        apply(new Command.Send("source", body(8)));
        var leased = (Result.Leased) apply(new DeliveryCommand.Lease("source", 1, 0, 0, 7));
        List<Command> sends = List.of(
                keyed(100),
                new SendEach("q", List.of(delayed), new SendingCommand.SendMode(true, true, "an SDK's invocation")),
                new SendingCommand.SendMany(
                        "q", List.of(new SendingCommand.TargetedSend("q", body(8, null, "atomic")))),
                new SendingCommand.AckAndSend(
                        "source",
                        leased.queueUid(),
                        new Delivery(leased.firstId(), leased.entry()),
                        Collections.nCopies(2, new SendingCommand.TargetedSend("q", delayed))));
        sends.forEach(this::apply);
        List<Result> answers = sends.stream().map(this::apply).toList();

        apply(keyed(3_000));
        restart(scenario.followers().get(0), SMALL_HEAP);
        assertThat(refusal(keyed(1))).isInstanceOf(OverloadedException.class);
        assertThat(sends.stream().map(this::apply)).isEqualTo(answers);

        scenario.nodes.members.forEach(member -> member.disk.capacity(WATERMARK));
        scenario.advance(2);
        assertThat(refusal(keyed(1))).hasMessageContainingAll("nearly full disks", "The largest user is queue q,");
        assertThat(sends.stream().map(this::apply)).isEqualTo(answers);
    }

    @Test
    void deadLettersUseUpTheDiskShareOfOnlyTheirQueue() {
        useSmallDisks();

        RaftQueueException refusal = fill(() -> {
            if (apply(new DeliveryCommand.Lease("q", 1, 0, 0, 7)) instanceof Result.Leased leased) {
                apply(rejectionOf("q", leased));
            }
            if (scenario.leader().core.capacity.usages.of("q").disk() > SPACE * 3 / 4) {
                scenario.advance(1); // only a measurement shows the overhead of the simulation's tiny segments
            }
            return new Command.Send("q", body(50_000));
        });

        assertThat(refusal.errorCause()).isEqualTo(ErrorCause.of(ErrorCode.QUEUE_DISK_FULL, "q"));
        assertThat(new ReplicaFacade(scenario.leader().core).refusesSendsForDisk("q"))
                .isTrue();

        assertThat(scenario.leader().core.state().stats("q").bytes()).isZero();
        assertThat(scenario.leader().core.capacity.usages.of("q").disk()).isGreaterThan(SPACE * 3 / 4);
        scenario.advance(2);
        assertThat(refusal(new Command.Send("other", body(1_000)))).isNull();
        assertEveryMemberNames("queue q takes");
    }

    /** Otherwise the sends would fill the follower's disk, and without the follower not even a receive is committed. */
    @Test
    void followerBelowItsWatermarkStopsSendsWhileTheMajorityNeedsIt() {
        useSmallDisks();
        SimulatedMember nearlyFull = scenario.followers().get(0);
        SimulatedMember other = scenario.followers().get(1);
        nearlyFull.disk.capacity(nearlyFull.disk.used() + WATERMARK / 2);
        scenario.advance(2);
        assertThat(refusal(new Command.Send("q", body(1_000)))).isNull();

        scenario.nodes.crash(other, false);
        scenario.advance(5);
        assertThat(refusal(new Command.Send("q", body(1_000))))
                .isInstanceOf(StorageFullException.class)
                .hasMessageContaining("nearly full disks: " + nearlyFull.name);
        assertThat(apply(new DeliveryCommand.Lease("q", 1, 0, 0, 7))).isInstanceOf(Result.Leased.class);

        scenario.nodes.start(other);
        scenario.advance(5);
        assertThat(refusal(new Command.Send("q", body(1_000)))).isNull();
    }

    @Test
    void resultsInFlightStopBeforeTheWatermark() {
        useSmallDisks();
        apply(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 600_000L)));
        scenario.advance(2);
        List<Command> acks = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            apply(new Command.Send("q", body(8)));
            var leased = (Result.Leased) apply(new DeliveryCommand.Lease("q", 1, 0, 600_000, 7));
            acks.add(new AckWithResults(ackOf("q", leased), List.of(0), List.of(body(SPACE / 40))));
        }

        acks.stream().map(ack -> submit(scenario.leader(), ack)).toList().forEach(scenario::awaitResult);
        scenario.advance(2);

        assertThat(refusal(new Command.Send("other", body(1_000)))).isNull();
        assertThat(scenario.leader().core.capacity.usages.of("q").resultDisk()).isGreaterThan(SPACE * 3 / 4);
    }

    /** Each measurement of the free space takes longer than their interval, so one is always in progress. */
    @Test
    void slowMeasurementsDoNotCountMessagesTwice() {
        useSmallDisks();

        for (int sent = 0; sent < 28; sent++) {
            scenario.nodes.members.forEach(member -> member.diskBusyUntil = Long.MAX_VALUE);
            scenario.advance(1);
            assertThat(refusal(new Command.Send("q", body(SPACE / 40))))
                    .as("with %d of 40 parts of the space used", sent)
                    .isNull();
            for (SimulatedMember member : scenario.nodes.members) {
                while (!member.diskTasks.isEmpty()) {
                    member.diskTasks.remove().run();
                }
            }
        }
    }

    @Test
    void ackThatSendsIsNotRefusedForItsResult() {
        useSmallDisks();
        apply(new Command.Configure("source", Map.of(Setting.KEEP_OUTCOMES, 600_000L)));
        apply(new Command.Send("source", body(8)));
        var leased = (Result.Leased) apply(new DeliveryCommand.Lease("source", 1, 0, 600_000, 7));
        fill(() -> new Command.Send("q", body(20_000)));
        var ack = ackAndSend(leased);

        assertThat(refusal(new Command.Send("other", body(8)))).isNull();
        assertThat(refusal(new AckWithResults(ack, List.of(0), List.of(body(200_000)))))
                .isNull();
    }

    /** Together, their results are larger than a log entry can be. */
    @Test
    @Tag("gate")
    void acksThatSendAreSplitIntoBatchesByTheSizeOfTheirResults() {
        List<Command> acks = new ArrayList<>();
        MessageBody result = body(1_000_000);
        for (int i = 0; i < 70; i++) {
            apply(new Command.Send("source", body(8)));
            var leased = (Result.Leased) apply(new DeliveryCommand.Lease("source", 1, 0, 600_000, 7));
            var ack = ackAndSend(leased);
            acks.add(new AckWithResults(ack, List.of(0), List.of(result)));
        }

        acks.stream().map(ack -> submit(scenario.leader(), ack)).toList().forEach(scenario::awaitResult);

        assertThat(scenario.leader().core.state().stats("other").depth()).isEqualTo(70);
    }

    @Test
    void tenantWithFewLargeMessagesIsRefusedBeforeOneWithManySmallOnes() {
        useSmallDisks();
        apply(new Command.SendAll(
                "q", Stream.generate(() -> body(8, "small", null)).limit(200).toList()));

        assertThat(fill(() -> new Command.Send("q", body(50_000, "large", null)))
                        .errorCause())
                .isEqualTo(ErrorCause.of(ErrorCode.TENANT_DISK_FULL, "q", "large"));
        assertThat(new ReplicaFacade(scenario.leader().core).tenants("q", 2))
                .extracting(TenantStats::name, TenantStats::limits)
                .containsExactlyInAnyOrder(tuple("large", TenantStats.AT_DISK_LIMIT), tuple("small", 0));

        scenario.advance(2);
        assertThat(refusal(new Command.Send("q", body(1_000, "small", null)))).isNull();
        assertEveryMemberNames("tenant large of queue q takes");
    }

    @Test
    void tenantThatIsRefusedForTheHeapIsListedAndNamed() {
        restart(scenario.followers().get(0), SMALL_HEAP);
        sendSmall("q", 1, "small");

        fill(() -> keyed(50, "large"));

        assertThat(new ReplicaFacade(scenario.leader().core).tenants("q", 2))
                .extracting(TenantStats::name, TenantStats::limits)
                .containsExactlyInAnyOrder(tuple("large", TenantStats.AT_HEAP_LIMIT), tuple("small", 0));
        scenario.advance(1);
        assertEveryMemberNames("tenant large of queue q takes");
    }

    @Test
    void leasesAreShortenedAndThenRefusedInAFullHeap() {
        var replica = new ReplicaFacade(scenario.leader().core);
        var lease = new DeliveryCommand.Lease("q", 1_000, 0, 600_000, 7);
        sendSmall("q", 3_000, null);
        apply(lease);
        assertThat(replica.refusesLeases("q")).isFalse();

        restart(scenario.followers().get(0), SMALL_HEAP / 3);
        assertThat(((Result.Leased) apply(lease)).count()).isBetween(1, 999);

        restart(scenario.followers().get(0), SMALL_HEAP / 10);
        assertThat(refusal(lease)).isInstanceOf(OverloadedException.class);
        assertThat(replica.refusesLeases("q")).isTrue();
    }

    @Test
    void indexOfTheLogCountsTowardTheHeapUntilTheNodeCloses() {
        ReplicaCore core = scenario.leader().core;
        HeapBudget budget = core.env.heap();
        sendSmall("q", 1, null);
        scenario.advance(1);
        assertThat(core.capacity.heap.used())
                .isGreaterThanOrEqualTo(core.state().heapUsage().total() + core.log.indexBytes());

        new ReplicaFacade(core).releaseHeap();

        assertThat(budget.free()).isEqualTo(budget.limits().budget());
    }

    @Test
    void numberOfQueuesIsReportedAsAShortage() {
        var node = new IsolatedCore();
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        core.state.replace(new QueueState(1));
        var batch = new CommandBatch(IsolatedCore.LEADER, 1, 1, List.of(new Command.Send("q", body(8))));

        node.receiveCommitted(
                core, IsolatedCore.configuration(1, true), new Entry(2, 1, false, 0, CommandCodec.encode(batch)));
        node.advance(core, 1_000);

        assertThat(core.capacity.view().shortages()).map(Shortage::kind).containsExactly("queues-short");
    }

    @Test
    void redriveWaitsForHeapIfItsTargetTracksEveryMessage() {
        moveADeadLetter();
        apply(new Command.Configure("q", Map.of(Setting.TIME_TO_LIVE, 600_000L, Setting.KEEP_EXPIRED, 1L)));
        restart(scenario.followers().get(0), SMALL_HEAP);
        fill(() -> keyed(50));
        assertThat(new ReplicaFacade(scenario.leader().core).refusesSends("q")).isTrue();

        apply(redrive());

        awaitRedrive(RedriveProgress.State.HEAP_FULL);
        restart(scenario.followers().get(0), 10 * SMALL_HEAP);
        awaitRedrive(RedriveProgress.State.COMPLETED);
    }

    /** Both write bodies again, and neither passes admission. */
    @Test
    void redrivesAndMovesOfDeadLettersWaitForTheDisksOfAMajority() {
        useSmallDisks();
        moveADeadLetter();
        sendSmall("q", 1, null);
        scenario.followers().forEach(member -> member.disk.capacity(WATERMARK));
        scenario.advance(2);

        apply(redrive());
        rejectNext();

        awaitRedrive(RedriveProgress.State.DISK_FULL);
        scenario.advance(1);
        assertThat(stats("q").deliveries().dead()).isOne();
        scenario.followers().forEach(member -> member.disk.capacity(10L * WATERMARK));
        awaitRedrive(RedriveProgress.State.COMPLETED);
        scenario.within(5, () -> stats("q").deliveries().dead() == 0);
    }

    private void moveADeadLetter() {
        apply(new Command.Configure("dead", 0, 0));
        apply(deadLetterQueue("q", "dead"));
        sendSmall("q", 1, null);
        rejectNext();
        scenario.within(5, () -> stats("dead").depth() == 1);
    }

    private void rejectNext() {
        apply(rejectionOf("q", (Result.Leased) apply(new DeliveryCommand.Lease("q", 1, 0, 0, 7))));
    }

    private static Command redrive() {
        return new StartRedrive("q", false, "dead", true, List.of("q"), List.of(), null, 0, 1);
    }

    private void awaitRedrive(RedriveProgress.State state) {
        scenario.within(5, () -> stats("q").redrives().get(0).state() == state);
    }

    private ReplicatedQueueStats stats(String queue) {
        return scenario.leader().core.state().stats(queue);
    }

    @Test
    void sendsInFlightCountTowardTheHeap() {
        restart(scenario.followers().get(0), SMALL_HEAP);
        var first = submit(scenario.leader(), keyed(900));

        assertThat(refusal(keyed(900))).isInstanceOf(OverloadedException.class);
        assertThat(scenario.awaitResult(first)).isInstanceOf(Result.SentEach.class);
    }

    @Test
    void smallDisksOfTheFollowersLimitTheShareOfAQueueOnTheLeader() {
        useSmallDisks();
        scenario.leader().disk.capacity(100L * SPACE);
        scenario.advance(2);

        assertThat(scenario.leader().status().figures().get(NodeFigure.BACKLOG_DISK_LIMIT_BYTES.key()))
                .isBetween(0.9 * SPACE, 1.1 * SPACE);
        assertThat(refusal(new Command.Send("q", body(SPACE / 100 * 98)))).isInstanceOf(StorageFullException.class);
    }

    @Test
    void oneSmallDiskOfThreeRefusesNothing() {
        useSmallDisks();
        scenario.followers().forEach(member -> member.disk.capacity(100L * SPACE));
        scenario.advance(2);

        assertThat(refusal(new Command.Send("q", body(SPACE / 100 * 98)))).isNull();
    }

    @Test
    void leaderBelowTheWatermarkHandsOverToAFollowerAboveIt() {
        useSmallDisks();
        List<SimulatedMember> followers = scenario.followers();

        List.of(scenario.leader(), followers.get(0)).forEach(member -> member.disk.capacity(WATERMARK));

        scenario.within(5, followers.get(1)::leads); // too soon for a detour via the other follower
    }

    /** The retry waits until the member has caught up, and the client's next command overtakes it. */
    @Test
    void laggingMemberRecognizesTheKeysOfAClientThatHasSentMoreSince() {
        SimulatedMember lagging = scenario.followers().get(0);
        restart(lagging, SMALL_HEAP);
        Command send = keyed(900);
        scenario.network = (to, message) -> to != lagging;
        Result first = apply(send);

        var other = submit(lagging, keyed(900));
        var retry = submit(lagging, new ClientCommand(1, 1, 0, send));
        var next = submit(lagging, new ClientCommand(1, 1, 1, new Command.Send("q", body(8))));
        scenario.step();
        scenario.network = (to, message) -> true;

        assertThat(scenario.awaitResult(retry)).isEqualTo(first);
        assertThat(List.of(other, next)).allSatisfy(call -> assertThat(call).isCompleted());
    }

    @Test
    void refusalOfABatchSaysHowManyOfItsMessagesAreStored() {
        useSmallDisks();
        SendEach batch = keyed(3_000);
        apply(new SendEach("q", batch.sendings().subList(0, 2)));

        restart(scenario.followers().get(0), SMALL_HEAP);
        assertThat(refusal(batch))
                .isInstanceOf(OverloadedException.class)
                .hasMessageStartingWith("not applied: an earlier send stored 2 of these 3000 messages");

        scenario.nodes.members.forEach(member -> member.disk.capacity(WATERMARK));
        scenario.advance(2);
        assertThat(refusal(batch))
                .isInstanceOf(StorageFullException.class)
                .hasMessageStartingWith("not applied: an earlier send stored 2 of these 3000 messages");
        assertThat(refusal(keyed(2))).hasMessageStartingWith("not stored");
    }

    @Test
    void batchThatTheSmallestVoterCannotHoldIsRefused() {
        SimulatedMember small = scenario.followers().get(0);
        restart(small, 128 << 20);

        assertThat(refusal(new Command.SendAll("q", Collections.nCopies(26, body(1_000_000)))))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining(small.name);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void errorTextsAndProgressStopBeforeTheWatermark(boolean progress) {
        useSmallDisks();
        sendSmall("q", 700, "large");

        for (int round = 0; round < 140; round++) {
            var leased = (Result.Leased) apply(new DeliveryCommand.Lease("q", 5, 0, 0, 7));
            List<CompletableFuture<Result>> nacks = new ArrayList<>();
            for (Delivery delivery : deliveries(leased)) {
                MessageBody note = body(4_000);
                if (progress) {
                    var unused = submit(scenario.leader(), new StoreProgress("q", leased.queueUid(), delivery, note));
                }
                nacks.add(submit(
                        scenario.leader(),
                        new DeliveryCommand.Nack(
                                "q",
                                leased.queueUid(),
                                List.of(delivery),
                                DeliveryCommand.NackType.RETRY,
                                600_000,
                                progress ? null : note)));
            }
            nacks.forEach(scenario::awaitResult);
        }

        assertThat(scenario.leader().core.state().stats("q").deliveries().delayed())
                .isEqualTo(700);
        assertThat(scenario.leader().core.capacity.usages.of("q").disk()).isBetween(SPACE * 3L / 4, (long) SPACE);
        scenario.advance(2);
        assertEveryMemberNames("tenant large of queue q takes");
    }

    @Test
    void aFewJobsStillStoreTheirProgressBelowTheWatermark() {
        useSmallDisks();
        sendSmall("q", 100, null);
        var leased = (Result.Leased) apply(new DeliveryCommand.Lease("q", 100, 0, 0, 7));
        scenario.nodes.members.forEach(member -> member.disk.capacity(WATERMARK));
        scenario.advance(2);
        var jobs = deliveries(leased).iterator();

        assertThat(fill(() -> new StoreProgress("q", leased.queueUid(), jobs.next(), body(4_000)))
                        .errorCause())
                .isEqualTo(ErrorCause.of(ErrorCode.QUEUE_DISK_FULL, "q"));
        assertThat(scenario.leader().core.capacity.usages.of("q").disk()).isGreaterThan(WATERMARK / 16);
    }

    /** Acks are never refused, so nothing but forgetting can bound their records. */
    @Test
    @Tag("gate")
    void recordsForRetriesAreForgottenEarlyOnlyIfTheHeapCannotHoldThem() {
        sendSmall("q", 12_000, null);
        List<Command> acks = new ArrayList<>();
        while (scenario.leader().core.state().stats("q").depth() > 0) {
            var lease = new DeliveryCommand.Lease("q", 1_000, 0, 0, 7);
            var first = (Result.Leased) apply(lease);
            apply(nackOf("q", first, DeliveryCommand.NackType.RETRY, 0, null));
            acks.add(ackOf("q", (Result.Leased) apply(lease)));
            apply(acks.get(acks.size() - 1));
        }
        List<Command> sends = IntStream.range(0, 3_000)
                .<Command>mapToObj(i -> retriable("invocation " + i))
                .toList();
        var sent = sends.stream()
                .limit(2_999)
                .map(send -> submit(scenario.leader(), send))
                .toList();
        sent.forEach(scenario::awaitResult);
        scenario.advance(1);
        Result newest = apply(sends.get(2_999));
        restart(scenario.followers().get(0), 5 * SMALL_HEAP);
        assertThat(apply(acks.get(0))).isEqualTo(new Result.Settled(List.of()));

        restart(scenario.followers().get(0), SMALL_HEAP);

        assertThat(scenario.nodes.members)
                .allSatisfy(member ->
                        assertThat(member.core.capacity.heap.used()).isLessThanOrEqualTo(SMALL_HEAP / 16 * 11));
        assertThat(((Result.Settled) apply(acks.get(0))).stale()).isNotEmpty();
        assertThat(apply(acks.get(acks.size() - 1))).isEqualTo(new Result.Settled(List.of()));
        assertThat(apply(sends.get(2_999))).isEqualTo(newest);
    }

    private SendingCommand.AckAndSend ackAndSend(Result.Leased leased) {
        var sends = List.of(new SendingCommand.TargetedSend("other", body(8)));
        return new SendingCommand.AckAndSend(
                "source", leased.queueUid(), deliveries(leased).get(0), sends);
    }

    private void sendSmall(String queue, int count, String tenant) {
        apply(new Command.SendAll(
                queue, Stream.generate(() -> body(8, tenant, null)).limit(count).toList()));
    }

    private void assertEveryMemberNames(String culprit) {
        assertThat(scenario.nodes.members)
                .allSatisfy(member -> assertThat(member.core.capacity.view().shortages())
                        .singleElement()
                        .extracting(Shortage::description)
                        .asString()
                        .contains(": " + culprit));
    }

    /** Only entries expire such records, and the alert for the heap advises waiting for that. */
    @Test
    @Tag("gate")
    void anIdleClusterExpiresTheRecordsThatFillItsHeap() {
        var single = new NodeScenario(1);
        SimulatedMember node = single.leader();
        single.nodes.crash(node, false);
        node.heapBytes = SMALL_HEAP / 2;
        single.nodes.start(node);
        single.within(30, () -> single.leaderOrNull() != null);
        single.advance(2);
        single.awaitResult(submit(node, new Command.Configure("q", 0, 0)));
        HeapCapacity heap = node.core.capacity.heap;
        for (int i = 0; heap.shortage() == null; i++) {
            var send = retriable("id" + i);
            single.awaitResult(submit(node, send));
            single.awaitResult(submit(node, new Command.Purge("q")));
        }
        assertThat(heap.shortage().remedy()).startsWith("Wait");

        single.advance(610);

        assertThat(heap.shortage()).isNull();
        assertThat(heap.used()).isLessThan(heap.limit() / 2);
    }

    /** The plain sends of a member are limited by the smallest heap, so its own large heap must not delay its snapshots. */
    @Test
    void snapshotsKeepTheIndexOfTheLogWithinTheLimitOfTheSmallestVoter() {
        restart(scenario.followers().get(0), SMALL_HEAP);

        for (int i = 0; i < 150; i++) {
            var sends = IntStream.range(0, 40)
                    .mapToObj(n -> new SendingCommand.TargetedSend("q" + n % 4, body(8)))
                    .toList();
            assertThat(refusal(new SendingCommand.SendMany("q0", sends)))
                    .as("send %d", i)
                    .isNull();
            assertThat(scenario.leader().core.log.unstoredIndexBytes()).isLessThan(SMALL_HEAP / 16);
        }
    }

    @Test
    @Tag("gate")
    void deadLettersStayInTheirQueueWhileTheDeadLetterQueueHasUsedUpItsShare() {
        useSmallDisks();
        apply(new Command.Configure("dead", 0, 0));
        apply(deadLetterQueue("q", "dead"));
        apply(new Command.Send("neighbor", body(2_000)));

        for (int refusals = 0; refusals < 3; ) {
            if (refusal(new Command.Send("q", body(20_000))) != null) {
                scenario.advance(
                        ++refusals < 3 ? 1 : 0); // space that is freed after the last one would let the moves resume
                continue;
            }
            refusals = 0;
            apply(rejectionOf("q", (Result.Leased) apply(new DeliveryCommand.Lease("q", 1, 0, 0, 7))));
            scenario.step(10);
        }

        Supplier<Integer> unmoved =
                () -> scenario.leader().core.state.get().stats("q").deliveries().dead();
        assertThat(unmoved.get()).isPositive();
        assertThat(refusal(new Command.Send("neighbor", body(1_000)))).isNull();
        apply(new Command.Purge("dead"));
        scenario.within(20, () -> unmoved.get() == 0);
    }

    @Test
    @Tag("gate")
    void deadLettersOfTenantsStayInTheirQueueWhileTheDeadLetterQueueHasUsedUpItsShareOfTheHeap() {
        restart(scenario.followers().get(0), SMALL_HEAP);
        apply(new Command.Configure("dead", 0, 0));
        apply(deadLetterQueue("q", "dead"));
        apply(new Command.Send("neighbor", body(8)));
        Supplier<Command> ofNewTenants = () -> new Command.SendAll(
                "q",
                Stream.generate(() -> body(8, "t" + number, null)).limit(40).toList());

        while (refusal(ofNewTenants.get()) == null) {
            for (Result part : apply(new DeliveryCommand.Lease("q", 40, 0, 0, 7, null, true, 0))
                    .parts()) {
                apply(rejectionOf("q", (Result.Leased) part));
            }
            scenario.step(10);
        }
        scenario.advance(1);

        Supplier<Integer> unmoved =
                () -> scenario.leader().core.state.get().stats("q").deliveries().dead();
        assertThat(unmoved.get()).isGreaterThan(10);
        assertThat(refusal(new Command.Send("neighbor", body(8, null, "key")))).isNull();
        apply(new Command.Purge("dead"));
        scenario.within(20, () -> unmoved.get() == 0);
    }

    private void useSmallDisks() {
        scenario.nodes.logOptions = scenario.nodes.logOptions.withWatermark(WATERMARK, 0.99);
        for (SimulatedMember member : scenario.nodes.members) {
            restart(member, member.heapBytes);
            member.disk.capacity(member.disk.used() + WATERMARK + SPACE);
        }
        scenario.advance(2);
    }

    private void restart(SimulatedMember member, long heap) {
        if (member.up) {
            scenario.nodes.crash(member, false);
        }
        member.heapBytes = heap;
        scenario.nodes.start(member);
        scenario.awaitLeader();
        scenario.advance(2);
    }

    private JoinOutcome join(SimulatedMember joiner) {
        return scenario.awaitChange(scenario.leader(), PeerMessage.Admin.Kind.JOIN, joiner, 60)
                .join();
    }

    /** The simulation's checks identify a message by its first eight bytes. */
    private MessageBody body(int bytes, String tenant, String key) {
        byte[] payload = ByteBuffer.allocate(bytes).putLong(++number).array();
        return new MessageBody(payload, "", tenant == null ? Map.of() : Map.of(ReservedHeaders.TENANT, tenant), 0, key);
    }

    private MessageBody body(int bytes) {
        return body(bytes, null, null);
    }

    private SendEach retriable(String retryId) {
        var mode = new SendingCommand.SendMode(true, true, retryId);
        return new SendEach("q", List.of(new OutgoingMessage(body(8), -1, -1)), mode);
    }

    private SendEach keyed(int count) {
        return keyed(count, null);
    }

    private SendEach keyed(int count, String tenant) {
        return new SendEach(
                "q",
                Stream.generate(() -> new OutgoingMessage(body(8, tenant, "k" + number), -1, -1))
                        .limit(count)
                        .toList());
    }

    private RaftQueueException fill(Supplier<Command> sends) {
        return Stream.generate(sends)
                .limit(100)
                .map(this::refusal)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
    }

    private RaftQueueException refusal(Command command) {
        var result = submit(scenario.leader(), command);
        scenario.within(10, result::isDone);
        return (RaftQueueException) failureOf(result);
    }

    private Result apply(Command command) {
        return scenario.awaitResult(submit(scenario.leader(), command));
    }

    /** The call is not charged to the heap's budget, of which a few thousand messages in flight would take all. */
    static CompletableFuture<Result> submit(SimulatedMember member, Command command) {
        ReplicaCore core = member.core;
        var call = new ClientSession.Submission(
                command,
                Growth.of(command, core.stateWatcher::of),
                new CompletableFuture<>(),
                late -> {},
                member.now() + TimeUnit.SECONDS.toNanos(10),
                member.now());
        core.admission.submit(
                call, new CoreStatusSource(core).view(member.now()).disks());
        member.dirty = true;
        return call.caller;
    }

    /** The message that it removes frees no space until its segment is deleted. */
    @Test
    void ackThatSendsTakesSpaceBeforeTheNextMeasurement() {
        apply(new Command.Send("source", body(1_000)));
        var leased = (Result.Leased) apply(new DeliveryCommand.Lease("source", 1, 0, 600_000, 7));
        DiskCapacity disk = scenario.leader().core.capacity.disk;
        UUID follower = scenario.followers().get(0).incarnation();
        scenario.network = (to, message) -> !(message instanceof PeerMessage.MemberReport);
        disk.onSpace(follower, 10_000);

        var sends = List.of(new SendingCommand.TargetedSend("other", body(1_000)));
        apply(new SendingCommand.AckAndSend(
                "source", leased.queueUid(), deliveries(leased).get(0), sends));

        assertThat(disk.spaceOf(follower)).isLessThan(9_000);
    }
}
