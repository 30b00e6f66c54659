package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.inGroup;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.CommandTag;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The limits on one entry, on one response and on client sessions, and what the leader's timers ask of the state. */
@Tag("deterministic")
class StateLimitsTest {
    private static final MessageBody SMALL = body("a", 1);

    private final StateWithLog node = new StateWithLog();

    private void send(int count, OutgoingMessage message) {
        node.send("q", Collections.nCopies(count, message));
    }

    private void passTime() {
        node.apply(new DeliveryCommand.PassTime("q"));
    }

    @ParameterizedTest
    @CsvSource({"29, 2", "30, 3", "1, 1"})
    void aLeaseAcrossGapsStaysWithinItsBytesOrHasOneMessage(long maxBytes, int count) {
        for (String group : List.of("g", "h", "i", "j")) {
            node.send("q", inGroup(group, body("a", 10)), inGroup(group, body("b", 10)));
        }

        Result leased = node.apply(new DeliveryCommand.Lease("q", 10, maxBytes, 0, 7, null, true, 0));

        assertThat(deliveries(leased)).hasSize(count);
    }

    @Test
    void oneEntryEndsTwoThousandDelaysAndSharesThemBetweenQueues() {
        send(2_001, new OutgoingMessage(SMALL, 1_000, -1));
        node.send("r", List.of(new OutgoingMessage(SMALL, 1_000, -1)));
        assertThat(node.state.findDueQueue(node.time + 999)).isNull();
        node.time += 1_000;

        passTime();
        assertThat(node.state.stats("q").depth()).isEqualTo(1_000);
        assertThat(node.state.stats("r").depth()).isEqualTo(1);
        assertThat(node.state.findDueQueue(node.time)).isEqualTo("q");

        passTime();
        assertThat(node.state.stats("q").depth()).isEqualTo(2_001);
    }

    @Test
    void aLargePurgeReleasesEveryBodyInStepsThatSurviveARestart() {
        node.send("q", 4_100, i -> new OutgoingMessage(SMALL, i % 2 == 0 ? -1 : 60_000, -1));

        assertThat(node.apply(new Command.Purge("q"))).isEqualTo(new Result.Purged(4_100));
        assertThat(node.messages("q")).isEmpty();
        node.restart();
        assertThat(node.state.findPinningBodies(1, 1)).isEmpty();
        assertThat(node.state.findDueQueue(node.time)).isEqualTo("q");
        node.send("q", body("new", 3));

        assertThat(node.state.findDueQueue(node.time)).isNull();
        assertThat(node.texts("q")).containsExactly("new");
        assertThat(node.bodiesInLog()).isEqualTo(1);
    }

    @Test
    void aLongerTimeToLiveReachesTwoThousandTrackedMessagesPerCommand() {
        node.set("q", Setting.TIME_TO_LIVE, 10_000);
        send(2_001, new OutgoingMessage(SMALL, 1_000, -1));

        assertThat(node.apply(new ExtendExpiry("q", 5_000, 15_000, 0))).isEqualTo(new Result.Progress(2_001, false));
        assertThat(node.apply(new ExtendExpiry("q", 5_000, 15_000, 2_001))).isEqualTo(new Result.Progress(2_002, true));

        assertThat(node.messages("q").stream().map(StoredMessage::expires).distinct())
                .containsExactly(node.time + 15_000);
    }

    @Test
    void onlyTheDelaysThatWereRunningAreShortenedInCommandsOfTwoThousand() {
        OutgoingMessage delayed = new OutgoingMessage(SMALL, 10_000, -1);
        node.send("q", List.of(delayed, outgoing(SMALL)));
        send(2_001, delayed);
        node.send("without", SMALL);
        List<Delivery> leased = node.lease("q", 1);
        List<RunningDelays> running = node.state.runningDelays();
        assertThat(running).hasSize(1);
        node.apply(new DeliveryCommand.Nack("q", node.uid("q"), leased, DeliveryCommand.NackType.RETRY, 10_000, null));
        send(1, delayed);

        for (long ready : new long[] {1, 2_001, 2_002}) {
            node.apply(running.get(0).next(node.state, 10_000));
            assertThat(node.state.stats("q").depth()).isEqualTo(ready);
        }

        assertThat(running.get(0).next(node.state, 10_000)).isNull();
        assertThat(node.ids("q", StoredState.DELAYED)).containsExactly(2L, 2_004L);
    }

    @Test
    void timeWithoutALeaderEndsDelaysButNoLeases() {
        node.send("q", List.of(outgoing(SMALL), new OutgoingMessage(SMALL, 60_000, -1)));
        node.lease("q", 1);

        node.state.advanceWallClock(60_000);
        node.restart();
        node.time += 29_999;
        passTime();
        assertThat(node.ids("q", StoredState.READY)).containsExactly(2L);

        node.time += 1;
        passTime();
        assertThat(node.ids("q", StoredState.READY)).containsExactly(1L, 2L);
    }

    @Test
    void aRateLimitAsksForAnEntryOnlyIfAMessageWaitsForItsNextToken() {
        node.set("q", Setting.RATE_MESSAGES, 1);
        node.send("q", SMALL);
        node.lease("q", 2);
        assertThat(node.state.awaitsRefill(node.time + 1_000)).isFalse();

        node.send("q", SMALL);

        assertThat(node.lease("q", 2)).isEmpty();
        assertThat(node.state.awaitsRefill(node.time + 999)).isFalse();
        assertThat(node.state.awaitsRefill(node.time + 1_000)).isTrue();
    }

    @Test
    void aRetriedSendIsRecognizedForTenMinutes() {
        var send = new SendingCommand.SendEach(
                "q", List.of(outgoing(SMALL)), new SendingCommand.SendMode(false, false, "retry"));
        Result first = node.apply(send);

        node.time += RecentSends.WINDOW_MILLIS - 1;
        assertThat(node.apply(send)).isEqualTo(first);
        node.time += 1;
        assertThat(node.apply(send)).isEqualTo(new Result.Sent(2, 1));
    }

    @Test
    void theResultsOfTheLastSixteenBatchesSurviveARestart() {
        for (int i = 0; i < 17; i++) {
            node.apply(new Command.Send("q", SMALL));
        }
        node.restart();

        assertThat(node.state.cachedResults(StateWithLog.NODE, 1, 1)).isNull();
        assertThat(node.state.cachedResults(StateWithLog.NODE, 1, 2)).containsExactly(new Result.Sent(2, 1));
        assertThat(node.state.cachedResults(StateWithLog.NODE, 1, 18)).isNull();
    }

    @Test
    void eachCommandOfARetriedRequestGetsItsOwnResult() {
        List<ClientCommand> request = IntStream.of(0, 1, 2, 4, 5)
                .mapToObj(position -> new ClientCommand(7, 1, position, new Command.Send("q", SMALL)))
                .toList();
        List<Result> first = node.applyAll(request);
        node.restart();

        assertThat(node.applyAll(request)).isEqualTo(first).doesNotHaveDuplicates();
        assertThat(node.apply(new ClientCommand(7, 1, 3, new Command.Send("q", SMALL))))
                .isEqualTo(new Result.Refused(Result.Refusal.PASSED_OVER));
        assertThat(node.messages("q")).hasSize(5);
    }

    @Test
    void pagesInDeliveryOrderListEveryReadyMessageOnce() {
        for (int priority : new int[] {0, 5, 0, 9, 5}) {
            var scheduling = new Scheduling(priority, Scheduling.OnName.UNNAMED, false);
            MessageBody body =
                    priority == 0 ? SMALL : SMALL.withHeaders(Map.of(ReservedHeaders.PRIORITY, "" + priority));
            node.send("q", List.of(new OutgoingMessage(body, -1, -1, scheduling)));
        }

        assertThat(page(9, 0, 2)).containsExactly(4L, 2L);
        assertThat(page(5, 3, 2)).containsExactly(5L, 1L);
        assertThat(page(0, 2, 2)).containsExactly(3L);
    }

    private List<Long> page(int priority, long fromId, int limit) {
        return node.state.select("q", new Selection.InDeliveryOrder(priority, fromId, limit)).stream()
                .map(StoredMessage::id)
                .toList();
    }

    @Test
    void theHeapUsageOfAQueueIsReportedWhenItChangesAndEndsWithTheQueue() {
        node.send("small", SMALL);
        long before = node.state.heapUsage().ofQueues();
        assertThat(node.state.pollChangedUsage()).containsExactly("small");
        send(100, outgoing(inGroup("g", SMALL)));
        long bytes = node.state.heapUsage().ofQueues() - before;

        assertThat(node.state.usage("q").messageHeap()).isEqualTo(bytes);
        assertThat(node.state.pollChangedUsage()).containsExactly("q");
        node.apply(new Command.DeleteQueue("q"));
        assertThat(node.state.pollChangedUsage()).containsExactly("q");
        assertThat(node.state.heapUsage().ofQueues()).isEqualTo(before);
    }

    @Test
    void aLowerRateLimitHoldsAtOnce() {
        node.set("q", Setting.RATE_MESSAGES, 1_000);
        send(100, outgoing(SMALL));
        node.time += 1_000;

        node.set("q", Setting.RATE_MESSAGES, 1);

        assertThat(node.lease("q", 100)).hasSize(1);
    }

    @Test
    void aLeaseThatOutlastedATimeWithoutALeaderIsNotDueEarly() {
        node.send("q", SMALL);
        node.lease("q", 1);

        node.state.advanceWallClock(60_000);

        assertThat(node.state.nextDue()).isEqualTo(node.time + 60_000 + 30_000);
    }

    @Test
    void aRestoreFromBackupsChangesTheSecretOfReceipts() {
        node.send("q", SMALL);
        node.lease("q", 1);
        long secret = node.state.secret();

        node.state.onRestoredFromBackup(0);

        assertThat(node.state.secret()).isPositive().isNotEqualTo(secret);
    }

    @Test
    void theRecordsOfRetriedSendsAreForgottenAfterTheirWindow() {
        node.applyAll(IntStream.range(0, 500)
                .mapToObj(id -> new SendingCommand.SendEach(
                        "q", List.of(outgoing(SMALL)), new SendingCommand.SendMode(false, false, "retry" + id)))
                .toList());
        int withRecords = node.state.snapshot().length;

        node.time += RecentSends.WINDOW_MILLIS;
        passTime();

        assertThat(node.state.snapshot().length).isLessThan(withRecords - 500 * 16);
    }

    @Test
    void idempotencyKeysCountTowardsTheHeapUsageOfTheirQueue() {
        node.send("plain", SMALL);
        node.send("q", new MessageBody(new byte[1], "", Map.of(), 1, "key"));

        assertThat(node.state.usage("q").heap())
                .isGreaterThan(node.state.usage("plain").heap());
    }

    /** {@code clients.txt} covers the usual case, in which no session and no result is evicted. */
    @Test
    void leastRecentlyUsedSessionIsEvicted() {
        for (long session = 1; session <= ClientSessions.MAX_SESSIONS; session++) {
            assertThat(sendInSession(session, 1, 0)).isInstanceOf(Result.Sent.class);
        }
        Result first = sendInSession(1, 1, 0); // a retry counts as use

        assertThat(sendInSession(ClientSessions.MAX_SESSIONS + 1L, 1, 0)).isInstanceOf(Result.Sent.class);

        assertThat(sendInSession(1, 1, 0)).isEqualTo(first);
        assertThat(sendInSession(2, 2, 0)).isEqualTo(new Result.Refused(Result.Refusal.NO_SUCH_SESSION));
        assertThat(QueueState.restore(node.state.snapshot()).hash()).isEqualTo(node.state.hash());
    }

    /** The cache must be bounded, and a retry whose result was evicted must not be applied again. */
    @Test
    void evictedResultsAreNotReapplied() {
        int keysPerSend = 1_000;
        List<SendingCommand.OutgoingMessage> keyed = LongStream.range(0, keysPerSend)
                .mapToObj(key -> new SendingCommand.OutgoingMessage(message("k" + key), -1, -1))
                .toList();
        long sessions = ClientSessions.MAX_WEIGHT / keysPerSend + 1L;
        for (long session = 1; session <= sessions; session++) {
            assertThat(applyInSession(session, 1, 0, new SendingCommand.SendEach("q", keyed)))
                    .isInstanceOf(Result.SentEach.class);
        }

        assertThat(sendInSession(1, 1, 0)).isEqualTo(new Result.Refused(Result.Refusal.REQUEST_OVER));
        assertThat(sendInSession(1, 1, 1)).isInstanceOf(Result.Sent.class);
        assertThat(applyInSession(sessions, 1, 0, new Command.Purge("q"))).isInstanceOf(Result.SentEach.class);
        assertThat(QueueState.restore(node.state.snapshot()).hash()).isEqualTo(node.state.hash());
    }

    /** Deep nesting must not overflow the stack of the decoding thread. */
    @Test
    void nestedClientCommandsAreRejected() {
        WireWriter out = new WireWriter(1 << 20);
        out.putByte(CommandCodec.LEVEL)
                .putUuid(StateWithLog.NODE)
                .putVarint(1)
                .putVarint(1)
                .putVarint(0);
        out.putVarint(1).putByte(CommandTag.CLIENT_COMMAND.number).putString("q");
        for (int i = 0; i < 200_000; i++) {
            out.putVarint(1).putVarint(1).putVarint(0).putByte(CommandTag.CLIENT_COMMAND.number);
        }
        assertThatThrownBy(() -> CommandCodec.decode(out.toByteArray())).isInstanceOf(MalformedBytesException.class);
    }

    private Result sendInSession(long session, long request, int position) {
        return applyInSession(session, request, position, new Command.Send("q", message(null)));
    }

    private Result applyInSession(long session, long request, int position, Command command) {
        return applyNext(node.state, 1, new ClientCommand(session, request, position, command));
    }

    private static MessageBody message(String key) {
        return new MessageBody(new byte[1], "text/plain", Map.of(), 1, key);
    }
}
