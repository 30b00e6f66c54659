package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.Changes;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests one member's session: the results that its callers see and the batches that it forwards to the leader. */
@Tag("deterministic")
class ClientSessionTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final Result SENT = new Result.Sent(1, 1);

    private boolean open = true;
    private final List<CommandBatch> forwarded = new ArrayList<>();
    private final List<Result> lateResults = new ArrayList<>();
    private final IsolatedCore node = new IsolatedCore();
    private final ReplicaCore core = node.start(new Begin.Join("app1:3001"));
    private final OpenCalls calls = core.calls;
    private final CoreSessionHost host = new CoreSessionHost(core) {
        @Override
        public boolean canForward() {
            return open;
        }

        @Override
        public void forward(Forward batch) {
            forwarded.add(CommandCodec.decode(batch.batch()));
        }
    };
    private final ClientSession session = host.newSession(ClientSession.epochOf(100, 7));

    private CompletableFuture<Result> send(String text, long deadline) {
        CompletableFuture<Result> caller = new CompletableFuture<>();
        submit(
                new Command.Send("q", new MessageBody(text.getBytes(UTF_8), "text/plain", Map.of(), 0, null)),
                caller,
                deadline);
        return caller;
    }

    private void submit(Command command, CompletableFuture<Result> caller, long deadline) {
        Submission call = new Submission(command, caller, lateResults::add, deadline, 0);
        if (calls.admit(call)) {
            session.add(call);
        }
    }

    private void tick(long now) {
        calls.tick(now, () -> "the state");
        session.tick(now);
    }

    private CompletableFuture<Result> sent(String text) {
        CompletableFuture<Result> caller = send(text, 10 * SECOND);
        session.pump(0);
        return caller;
    }

    private List<Long> serials() {
        List<Long> serials = forwarded.stream().map(CommandBatch::serial).toList();
        forwarded.clear();
        return serials;
    }

    private void applyBatch(long serial) {
        CommandBatch batch =
                new CommandBatch(IsolatedCore.SELF, session.epoch(), serial, List.of(new Command.Purge("q")));
        core.state().apply(core.state().appliedIndex() + 1, 0, batch, core.stateWatcher);
        session.onApplied(serial, List.of(SENT));
    }

    /** A receipt names a message and a log entry, so an entry that leased it twice would give out one receipt twice. */
    @Test
    void noBatchCanLeaseAMessageTwice() {
        node.receiveCommitted(core, IsolatedCore.configuration(1, true));
        Command lease = new DeliveryCommand.Lease("q", 1, 0, 0, 7);
        Command instant = new DeliveryCommand.Lease("q", 1, 0, DeliveryCommand.Lease.INSTANT, 7);
        Command makeReady = new ClientCommand(1, 1, 0, new DeliveryCommand.MakeReady("q", 1));
        for (Command command : List.of(lease, instant, lease, makeReady, lease, lease)) {
            submit(command, new CompletableFuture<>(), SECOND);
        }

        session.pump(0);
        session.pump(100 * MILLI);
        session.pump(200 * MILLI);

        assertThat(forwarded)
                .extracting(CommandBatch::commands)
                .containsExactly(List.of(lease, instant), List.of(lease, makeReady), List.of(lease, lease));
    }

    @Test
    void copiesForSubscribersLimitABatch() {
        var state = new QueueState();
        state.apply(1, 0, new CommandBatch(IsolatedCore.SELF, 1, 1, List.of(subscribe("t", 100))), Changes.NONE);
        var message = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
        for (int messages : List.of(60, 40, 1, 500, 1)) {
            Command publish = new Command.SendAll("t", Collections.nCopies(messages, message));
            var call = new Submission(
                    publish, Growth.of(publish, state::stats), new CompletableFuture<>(), lateResults::add, SECOND, 0);
            assertThat(calls.admit(call)).isTrue();
            session.add(call);
        }
        for (int i = 0; i < 4; i++) {
            session.pump(100 * MILLI * i);
        }
        assertThat(forwarded)
                .extracting(
                        batch -> batch.commands().stream().map(Command::bodies).toList())
                .containsExactly(List.of(60, 40), List.of(1), List.of(500), List.of(1));
    }

    @Test
    void smallBatchLingersBrieflyWhileLargerOneIsInFlight() {
        for (int i = 0; i < 12; i++) {
            send("first" + i, SECOND);
        }
        session.pump(0);
        for (int i = 0; i < 11; i++) {
            send("second" + i, SECOND);
        }
        session.pump(MILLI / 4);
        assertThat(serials()).containsExactly(1L);
        assertThat(session.lingerNanos(MILLI / 4)).isEqualTo(2 * MILLI - MILLI / 4);

        send("c", SECOND);
        session.pump(MILLI / 4);
        assertThat(serials()).as("as many commands are queued as are in flight").containsExactly(2L);

        send("d", SECOND);
        session.pump(2 * MILLI);
        assertThat(serials()).isEmpty();
        session.pump(MILLI / 4 + 2 * MILLI);
        assertThat(serials()).as("two milliseconds after the last").containsExactly(3L);
    }

    @Test
    void awaitedCommandsAreExactlyThoseThatEndTheLinger() {
        assertThat(session.awaitedCommands(0)).as("nothing is queued").isOne();
        for (int i = 0; i < 12; i++) {
            send("first" + i, SECOND);
        }
        assertThat(session.awaitedCommands(0)).as("a batch is due").isOne();
        session.pump(0);
        assertThat(session.awaitedCommands(0)).as("nothing is queued").isOne();

        send("second", SECOND);
        assertThat(session.awaitedCommands(2 * MILLI))
                .as("the linger has ended")
                .isOne();
        open = false;
        assertThat(session.awaitedCommands(0)).as("there is no leader").isOne();
        open = true;
        for (int missing = 11; missing > 0; missing--) {
            assertThat(session.awaitedCommands(0)).isEqualTo(missing);
            assertThat(session.lingerNanos(0)).isPositive();
            send("second" + missing, SECOND);
        }
        assertThat(session.lingerNanos(0)).isZero();
    }

    /** The completion of a fetch copies and encodes up to 4 MiB of cached bodies. */
    @Test
    void raftThreadCompletesManySendsButFewFetches() {
        Result leased = new Result.Leased(7, 1, 16, 7, 1, 1, 9, 1_000);
        Result taken = new Result.Taken(7, 1, 16);

        assertThat(completesInline(32, SENT)).isTrue();
        assertThat(completesInline(33, SENT)).isFalse();
        assertThat(completesInline(32, new Result.Taken(7, 1, 0))).isTrue();
        assertThat(completesInline(32, new Result.Leased(7, 1, 0, 7, 1, 1, 9, 1_000)))
                .isTrue();
        for (Result fetched : List.of(leased, taken, Result.Runs.of(List.of(leased, leased)))) {
            assertThat(completesInline(4, fetched)).as("4 of %s", fetched).isTrue();
            assertThat(completesInline(5, fetched)).as("5 of %s", fetched).isFalse();
        }
    }

    private boolean completesInline(int count, Result result) {
        List<Runnable> handedOver = new ArrayList<>();
        var own = new ClientSession(
                host,
                IsolatedCore.SELF,
                1,
                core.membership.formatLevels(),
                core.capacity.heap.inFlight(),
                handedOver::add);
        List<CompletableFuture<Result>> callers = new ArrayList<>();
        while (callers.size() < count) {
            var call = new Submission(new Command.Purge("q"), new CompletableFuture<>(), lateResults::add, SECOND, 0);
            callers.add(call.caller);
            own.add(call);
        }
        own.pump(0);
        own.onApplied(1, Collections.nCopies(count, result));
        handedOver.forEach(Runnable::run);
        assertThat(callers).allSatisfy(caller -> assertThat(caller).isCompletedWithValue(result));
        return handedOver.isEmpty();
    }

    /**
     * A member on an older release stops at a command that it cannot decode, and applies only the rules that it knows.
     */
    @Test
    void batchesUseCommonFormatLevel() {
        node.formatLevel = 1;
        node.receiveCommitted(core, IsolatedCore.configuration(1, true));
        send("a", SECOND);
        session.pump(0);
        node.formatLevel = CommandCodec.LEVEL_5;
        node.advance(core, 20);
        node.receiveCommitted(core, IsolatedCore.configuration(2, true));
        send("b", SECOND);
        session.pump(0);
        assertThat(forwarded).extracting(CommandBatch::level).containsExactly(1, 5);
    }

    /** In the second release some commands had format level 2 or 3, so an old log may contain such batches. */
    @Test
    void queuedCommandWaitsForLevelOfNewMember() {
        node.receiveCommitted(core, IsolatedCore.configuration(1, true));
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL);
        open = false;
        submit(new DeliveryCommand.Lease("orders", 1, 0, 0, 7), new CompletableFuture<>(), SECOND);
        node.formatLevel = 0; // the level of a member that has just joined is unknown
        node.receiveCommitted(core, IsolatedCore.threeVoters(2));
        open = true;
        session.pump(0);
        assertThat(forwarded)
                .as("the new member might not be able to decode it")
                .isEmpty();
        node.reportLevel(core, CommandCodec.LEVEL_5);
        session.pump(0);
        assertThat(forwarded).extracting(CommandBatch::level).containsExactly(CommandCodec.LEVEL_5);
    }

    @Test
    void queuedCommandsAreBatchedAndInFlightBatchesAreBounded() {
        List<CompletableFuture<Result>> first = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            first.add(send("m" + i, 10 * SECOND));
        }
        session.pump(0);
        assertThat(forwarded).hasSize(1);
        assertThat(forwarded.get(0).commands()).hasSize(5);
        assertThat(forwarded.get(0).epoch()).isEqualTo(ClientSession.epochOf(100, 7));
        for (int i = 1; i <= 20; i++) {
            send("more" + i, 10 * SECOND);
            session.pump(2L * i * MILLI);
        }
        assertThat(serials()).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
        session.onApplied(1, Collections.nCopies(5, SENT));
        assertThat(first).allSatisfy(f -> assertThat(f).isCompletedWithValue(SENT));
        session.pump(0);
        assertThat(forwarded)
                .singleElement()
                .satisfies(b -> assertThat(b.commands()).hasSize(13));
    }

    @Test
    void unsentCommandFailsAsNotApplied() {
        open = false;
        CompletableFuture<Result> caller = sent("a");
        tick(9 * SECOND);
        assertThat(caller).isNotDone();
        tick(10 * SECOND);
        assertThat(failureOf(caller))
                .isInstanceOf(NoLeaderException.class)
                .hasMessage("not applied: no leader took it within 10s; retry is safe (the state)");
        open = true;
        session.pump(11 * SECOND);
        assertThat(forwarded).isEmpty();
        assertThat(lateResults).isEmpty();
    }

    @Test
    void sentCommandHasUnknownOutcomeAndReportsLateResult() {
        CompletableFuture<Result> caller = sent("a");
        tick(10 * SECOND);
        assertThat(failureOf(caller))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("no majority");
        assertThat(lateResults).isEmpty();
        applyBatch(1);
        assertThat(lateResults).containsExactly(SENT);
    }

    @Test
    void callCancelledBeforeBatchingIsNotSent() {
        open = false;
        CompletableFuture<Result> caller = sent("a");
        caller.cancel(false);
        open = true;
        session.pump(0);
        assertThat(forwarded).isEmpty();
        assertThat(lateResults).containsExactly((Result) null);
        CompletableFuture<Result> missing = new CompletableFuture<>();
        missing.cancel(false);
        submit(new Command.Purge("q"), missing, SECOND);
        tick(0);
        assertThat(lateResults).hasSize(2);
        assertThat(session.idle()).isTrue();
    }

    @Test
    void inFlightBatchesAreResentInOrder() {
        sent("a");
        sent("b");
        assertThat(serials()).containsExactly(1L, 2L);
        session.leaderChanged(MILLI);
        assertThat(serials()).containsExactly(1L, 2L);
    }

    @Test
    void unresponsiveLeaderIsProbedWithBackoff() {
        sent("a");
        sent("b");
        sent("c");
        serials();
        List<Long> at = new ArrayList<>();
        for (long millis = 0; millis <= 6_500; millis += 10) {
            tick(millis * MILLI);
            if (!forwarded.isEmpty()) {
                assertThat(serials()).containsExactly(3L);
                at.add(millis / 100 * 100);
            }
        }
        assertThat(at).containsExactly(400L, 1_200L, 2_800L, 6_000L);
        applyBatch(1);
        tick(6_510 * MILLI);
        tick(6_900 * MILLI);
        assertThat(serials()).as("responses have resumed").isEmpty();
        tick(6_920 * MILLI);
        assertThat(serials()).containsExactly(3L);
    }

    @Test
    void gapTriggersSingleResend() {
        sent("a");
        sent("b");
        sent("c");
        serials();
        session.resendFrom(2, MILLI);
        session.resendFrom(2, 2 * MILLI); // c was rejected too
        assertThat(serials()).containsExactly(2L, 3L);
        session.resendFrom(2, 500 * MILLI);
        assertThat(serials()).containsExactly(2L, 3L);
        applyBatch(1);
        applyBatch(2);
        session.resendFrom(2, 1_000 * MILLI); // a stale rejection
        assertThat(serials()).isEmpty();
        assertThat(session.epoch()).isEqualTo(ClientSession.epochOf(100, 7));
    }

    @Test
    void droppedSessionRestartsTransparently() {
        sent("a");
        applyBatch(1);
        CompletableFuture<Result> b = sent("b");
        CompletableFuture<Result> c = sent("c");
        serials();
        core.state().retainSessions(Set.of()); // removed
        core.state().retainSessions(Set.of(IsolatedCore.SELF)); // and added again
        session.resendFrom(1, MILLI);
        assertThat(forwarded)
                .extracting(CommandBatch::epoch)
                .containsOnly(ClientSession.epochOf(101, 7))
                .hasSize(2);
        assertThat(forwarded).extracting(x -> x.commands().size()).containsExactly(1, 1);
        assertThat(serials()).containsExactly(1L, 2L);
        applyBatch(1);
        assertThat(b).isCompletedWithValue(SENT);
        applyBatch(2);
        assertThat(c).isCompletedWithValue(SENT);
    }

    /** The snapshot no longer shows whether the first batch was applied, so a resend could apply it twice. */
    @Test
    @Tag("heavy")
    void aSnapshotThatHasDroppedTheSessionEndsItsFirstBatchAsUnknown() {
        CompletableFuture<Result> first = sent("a");
        QueueState state = core.state();
        for (int i = 0; i <= 1_001; i++) {
            UUID member = i == 0 ? IsolatedCore.SELF : new UUID(9, i);
            state.retainSessions(Set.of(member));
            var batch =
                    new CommandBatch(CommandCodec.LEVEL, member, session.epoch(), 1, List.of(new Command.Purge("q")));
            state.apply(state.appliedIndex() + 1, 0, batch, Changes.NONE);
        }
        state.retainSessions(Set.of(IsolatedCore.SELF));
        serials();

        new AppliedResults(core.env, core.membership, core.state, session, core.takes, core.snapshots.unread, core::now)
                .onSnapshotInstalled();

        assertThat(failureOf(first)).isInstanceOf(OutcomeUnknownException.class);
        CompletableFuture<Result> next = sent("b");
        assertThat(forwarded).singleElement().satisfies(batch -> {
            var outcome = state.apply(state.appliedIndex() + 1, 0, batch, Changes.NONE);
            session.onApplied(batch.serial(), ((BatchResult.Applied) outcome).results());
        });
        assertThat(next).isCompletedWithValue(SENT);
    }

    @Test
    void fencedSessionMovesToHigherEpoch() {
        CompletableFuture<Result> a = sent("a");
        serials();
        session.onFenced(ClientSession.epochOf(500, 3), MILLI);
        assertThat(forwarded).extracting(CommandBatch::epoch).containsExactly(ClientSession.epochOf(501, 7));
        applyBatch(1);
        assertThat(a).isCompletedWithValue(SENT);
    }

    @Test
    void resultsMissingFromSnapshotAreUnknown() {
        CompletableFuture<Result> a = sent("a");
        CompletableFuture<Result> b = sent("b");
        session.onApplied(2, List.of(SENT));
        assertThat(failureOf(a)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(b).isCompletedWithValue(SENT);
    }

    @Test
    void takesCompletedBySnapshotNeedTheirBodies() {
        open = false;
        List<CompletableFuture<Result>> calls = List.of(sent("a"), sent("b"), sent("c"), sent("d"));
        open = true;
        session.pump(0);
        Result.Taken available = new Result.Taken(7, 1, 2);
        Result.Taken missing = new Result.Taken(7, 3, 2);
        Result.Taken nothing = new Result.Taken(7, 5, 0);
        session.onAppliedInSnapshot(
                1, List.of(available, missing, nothing, SENT), messages -> messages.equals(new MessageRange(7, 1, 2)));
        assertThat(calls.get(0)).isCompletedWithValue(available);
        assertThat(failureOf(calls.get(1))).isInstanceOf(OutcomeUnknownException.class);
        assertThat(calls.get(2)).isCompletedWithValue(nothing);
        assertThat(calls.get(3)).isCompletedWithValue(SENT);
        assertThat(session.idle()).isTrue();
    }

    /** Otherwise a saturated network would carry only commands whose callers have already timed out. */
    @Test
    void overloadShedsCommandsThatWouldMissDeadline() {
        long start = SECOND;
        for (int i = 0; i < ClientSession.WINDOW; i++) {
            send("m" + i, 60 * SECOND);
            session.pump(start);
        }
        CompletableFuture<Result> doomed = send("late", start + 6 * SECOND);
        CompletableFuture<Result> inTime = send("in time", start + 20 * SECOND);
        serials();
        applyBatch(1);
        session.pump(start + 4 * SECOND);
        assertThat(failureOf(doomed)).isInstanceOf(OverloadedException.class).hasMessageContaining("take 4s");
        assertThat(forwarded)
                .singleElement()
                .satisfies(b -> assertThat(b.commands()).hasSize(1));
        assertThat(inTime).isNotDone();
    }

    @Test
    void idleTimeDoesNotCountAsOverload() {
        send("before the pause", 60 * SECOND);
        session.pump(SECOND);
        applyBatch(1);

        long resumed = 10 * SECOND;
        for (int i = 0; i < ClientSession.WINDOW; i++) {
            CompletableFuture<Result> call = send("m" + i, resumed + 5 * SECOND);
            session.pump(resumed);
            assertThat(call).isNotDone();
        }
    }

    /** Time spent without a leader says nothing about the next leader's latency. */
    @Test
    void electionTimeDoesNotCountAsOverload() {
        long frozen = SECOND;
        for (int i = 0; i < ClientSession.WINDOW; i++) {
            send("m" + i, 60 * SECOND);
            session.pump(frozen);
        }
        long elected = frozen + 2 * SECOND;
        session.leaderChanged(elected);
        CompletableFuture<Result> shortOfTime = send("short of time", elected + 300 * MILLI);
        applyBatch(1);
        serials();
        session.pump(elected + 10 * MILLI);
        assertThat(shortOfTime).isNotDone();
        assertThat(serials()).containsExactly(ClientSession.WINDOW + 1L);

        CompletableFuture<Result> tooLate = send("too late", elected + 300 * MILLI);
        applyBatch(2);
        session.pump(elected + 250 * MILLI);
        assertThat(failureOf(tooLate)).isInstanceOf(OverloadedException.class).hasMessageContaining("take 250ms");
    }

    @Test
    void sendFailsAsNotAppliedWhenLeaderDiskIsFull() {
        CompletableFuture<Result> caller = sent("a");
        session.onApplied(1, List.of(new Result.Refused(Result.Refusal.NO_SUCH_QUEUE)));
        assertThat(failureOf(caller)).isInstanceOf(StorageFullException.class).hasMessageStartingWith("not applied");
    }

    @Test
    void excessCallsAreRejectedBeforeQueuing() {
        open = false;
        for (int i = 0; i < OpenCalls.MAX_WAITING; i++) {
            send("x", SECOND);
        }
        assertThat(failureOf(send("one more", SECOND))).isInstanceOf(OverloadedException.class);
        assertThat(session.pending()).isEqualTo(OpenCalls.MAX_WAITING);
    }

    @Test
    void oversizedCommandIsRejected() {
        MessageBody half = new MessageBody(new byte[CommandCodec.MAX_BATCH_BYTES / 2], "", Map.of(), 0, null);
        CompletableFuture<Result> caller = new CompletableFuture<>();
        submit(new Command.SendAll("q", List.of(half, half)), caller, SECOND);
        session.pump(0);
        assertThat(failureOf(caller)).isInstanceOf(MessageTooLargeException.class);
        assertThat(forwarded).isEmpty();
    }

    @Test
    void closeReportsKnownOutcomeToEachCaller() {
        CompletableFuture<Result> inFlight = sent("a");
        open = false;
        CompletableFuture<Result> waiting = sent("b");
        CompletableFuture<Result> cancelled = sent("c");
        cancelled.cancel(false);
        session.close(() -> new NoLeaderException("not applied"), "this node was closed");
        assertThat(failureOf(inFlight)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(failureOf(waiting)).isInstanceOf(NoLeaderException.class);
        assertThat(lateResults)
                .as("for the in-flight call and the cancelled call")
                .containsExactly(null, null);
        assertThat(session.idle()).isTrue();
    }

    /** Headers do not count toward the batch limits, and many of them can share one long string. */
    @Test
    void batchWhoseSizeOverflowsIsTooLarge() {
        MessageBody message = new MessageBody(new byte[1], "text/plain", Map.of("h", "\u4e2d".repeat(60_000)), 0, null);
        CompletableFuture<Result> caller = new CompletableFuture<>();
        submit(new Command.SendAll("q", Collections.nCopies(12_000, message)), caller, 10 * SECOND);
        assertThat(failureOf(caller)).isInstanceOf(MessageTooLargeException.class);
    }
}
