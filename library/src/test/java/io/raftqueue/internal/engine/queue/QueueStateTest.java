package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guarantees that the state's host relies on, beyond the rules covered by the scripts. */
@Tag("deterministic")
class QueueStateTest {
    private static final UUID NODE = new UUID(1, 1);
    private static final UUID OTHER = new UUID(-1, 1);
    private static final MessageBody EMPTY = new MessageBody(new byte[0], "text/plain", Map.of(), 0, null);

    private QueueState state = new QueueState();
    private long time;

    @Test
    void entryCannotBeAppliedTwice() {
        state.apply(7, 70, batch(1), Changes.NONE);

        assertThatThrownBy(() -> state.apply(7, 80, batch(2), Changes.NONE))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("entry 7 was given to a state that has applied up to 7");
        assertThatThrownBy(() -> state.advance(6, 0)).isInstanceOf(IllegalStateException.class);
        assertThat(state.appliedIndex()).isEqualTo(7);
        assertThat(state.lastSerial(NODE, 1)).isEqualTo(1);
    }

    @Test
    void indexAndTimeAreInTheSnapshotButNotInTheHash() {
        state.apply(7, 70, batch(1), Changes.NONE);
        long hash = state.hash();

        state.advance(9, 60);

        assertThat(state.hash()).isEqualTo(hash);
        QueueState restored = QueueState.restore(state.snapshot());
        assertThat(restored.appliedIndex()).isEqualTo(9);
        assertThat(restored.time()).as("cluster time never goes back").isEqualTo(70);
        assertThat(restored.hash()).isEqualTo(hash);
    }

    @Test
    void keyAndItsQuotedFormInOneBatchAreTwoMessages() {
        List<OutgoingMessage> messages = new ArrayList<>();
        for (String key : List.of("\"A-1\"", "A-1", "A-1")) {
            var body = new MessageBody(new byte[key.length()], "text/plain", Map.of(), 0, key);
            messages.add(new OutgoingMessage(body, -1, -1));
        }
        var batch = new CommandBatch(CommandCodec.LEVEL_7, NODE, 1, 1, List.of(new SendEach("orders", messages)));

        assertThat(state.apply(1, 0, batch, Changes.NONE))
                .isEqualTo(new BatchResult.Applied(List.of(new Result.SentEach(List.of(1L, 2L, 2L)))));
    }

    private BatchResult sendWithKey(int level, long serial, String key) {
        var body = new MessageBody(new byte[1], "text/plain", Map.of(), 0, key);
        var send = new SendEach("orders", List.of(new OutgoingMessage(body, -1, -1)));
        return state.apply(serial, 0, new CommandBatch(level, NODE, 1, serial, List.of(send)), Changes.NONE);
    }

    private static BatchResult sentAs(long id) {
        return new BatchResult.Applied(List.of(new Result.SentEach(List.of(id))));
    }

    @Test
    void onlyAQuotedKeyOfAnEarlierLevelMatchesItsUnquotedForm() {
        assertThat(sendWithKey(CommandCodec.LEVEL_5, 1, "\"old\"")).isEqualTo(sentAs(1));

        assertThat(sendWithKey(CommandCodec.LEVEL_7, 2, "old")).isEqualTo(sentAs(1));
        assertThat(sendWithKey(CommandCodec.LEVEL_7, 3, "\"old\"")).isEqualTo(sentAs(1));
        assertThat(sendWithKey(CommandCodec.LEVEL_7, 4, "\"new\"")).isEqualTo(sentAs(2));
        assertThat(sendWithKey(CommandCodec.LEVEL_7, 5, "new")).isEqualTo(sentAs(3));
        assertThat(sendWithKey(CommandCodec.LEVEL_7, 6, "\"new\"")).isEqualTo(sentAs(2));
    }

    @Test
    void levelUpgradeKeepsTheState() {
        MessageBody message = new MessageBody(new byte[3], "text/plain", Map.of(), 5, null);
        Command send = new Command.SendAll("orders", List.of(message, message));
        state.apply(1, 0, new CommandBatch(NODE, 1, 1, List.of(send)), Changes.NONE);
        long hash = state.hash();

        state.queues().upgradeTo(CommandCodec.LEVEL + 1);

        assertThat(state.hash()).isEqualTo(hash);
    }

    /** During a rolling upgrade, one member restarts from a snapshot at each level and the other never restarts. */
    @Test
    void memberRestoredAtAnyLevelMatchesTheOthers() {
        QueueState restarted = new QueueState();
        MessageBody body = new MessageBody(new byte[3], "text/plain", Map.of(), 5, null);
        var sendWithTtl = new SendEach("orders", List.of(new OutgoingMessage(body, -1, 5_000)));
        Command putBack =
                new Command.PutBack("orders", 1, List.of(new Command.Returned(1, body), new Command.Returned(2, body)));
        int serial = 0;
        for (int level = 1; level <= CommandCodec.LEVEL; level = Math.max(level + 1, CommandCodec.LEVEL_5)) {
            List<Command> commands = new ArrayList<>(List.of(new Command.Send("orders", body)));
            if (level > 1) {
                commands.addAll(List.of(sendWithTtl, new Lease("orders", 1, 0, 1_000, 7), putBack));
            }
            commands.add(new Command.Take("orders", 2));
            commands.add(new Command.Take("orders", 2));
            for (int round = 0; round < 3; round++) {
                serial++;
                var batch = new CommandBatch(level, NODE, 1, serial, commands);
                assertThat(restarted.apply(serial, 900L * serial, batch, Changes.NONE))
                        .isEqualTo(state.apply(serial, 900L * serial, batch, Changes.NONE));
                assertThat(restarted.hash()).as("at level %d", level).isEqualTo(state.hash());
            }
            restarted = QueueState.restore(restarted.snapshot());
        }
        assertThat(state.level()).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void resultsAreFoundByEpochAndSerial() {
        state.apply(1, 0, batch(1), Changes.NONE);
        state.apply(2, 0, batch(2), Changes.NONE);

        assertThat(state.cachedResults(NODE, 1, 2)).containsExactly(new Result.Deleted(false));
        assertThat(state.cachedResults(NODE, 1, 3)).isNull();
        assertThat(state.cachedResults(NODE, 2, 2)).isNull();
        assertThat(state.cachedResults(OTHER, 1, 1)).isNull();
        assertThat(state.lastSerial(NODE, 1)).isEqualTo(2);
        assertThat(state.lastSerial(NODE, 2)).isZero();
    }

    @Test
    void hashDependsOnMembership() {
        QueueState one = new QueueState();
        QueueState two = new QueueState();
        one.retainSessions(Set.of(NODE, OTHER));
        two.retainSessions(Set.of(OTHER, NODE));
        assertThat(one.hash()).isEqualTo(two.hash());

        two.retainSessions(Set.of(NODE));

        assertThat(one.hash()).isNotEqualTo(two.hash());
    }

    @ParameterizedTest
    @ValueSource(ints = {CommandCodec.LEVEL_10, CommandCodec.LEVEL_11})
    @Tag("heavy")
    void aFirstBatchStaysFencedAfterAnyNumberOfRemovals(int level) {
        List<Command> purge = List.of(new Command.Purge("q"));
        var first = new CommandBatch(level, NODE, 7, 1, purge);
        state.retainSessions(Set.of(NODE));
        state.apply(1, 0, first, Changes.NONE);
        for (int i = 2; i <= Session.MAX_CLOSED + 2; i++) {
            var member = new UUID(-1, -i); // the oldest sorts last
            state.retainSessions(Set.of(member));
            state.apply(i, 0, new CommandBatch(level, member, 7 + i, 1, purge), Changes.NONE);
        }

        QueueState restored = QueueState.restore(state.snapshot());
        restored.retainSessions(Set.of(NODE));

        long next = restored.sessionEpoch(NODE);
        assertThat(restored.apply(2_000, 0, first, Changes.NONE)).isEqualTo(new BatchResult.Fenced(next));
        assertThat(restored.sessions().containsKey(NODE)).isEqualTo(level == CommandCodec.LEVEL_10);
        assertThat(restored.sessions().containsKey(new UUID(-1, -2))).isEqualTo(level == CommandCodec.LEVEL_10);
        assertThat(restored.sessions()).containsKey(new UUID(-1, -3));
        assertThat(restored.apply(2_001, 0, new CommandBatch(level, NODE, next, 1, purge), Changes.NONE))
                .isInstanceOf(BatchResult.Applied.class);
    }

    @Test
    void cachedTakesComeFromCachedResults() {
        Command take = new Command.Take("q", 2);
        Command send = new Command.Send("q", new MessageBody(new byte[1], "", Map.of(), 0, null));
        state.apply(1, 0, new CommandBatch(NODE, 1, 1, List.of(send, send, send, take, send)), Changes.NONE);
        state.apply(2, 0, new CommandBatch(OTHER, 1, 1, List.of(take, take)), Changes.NONE);
        state.apply(3, 0, new CommandBatch(NODE, 1, 2, List.of(send, take)), Changes.NONE);

        long uid = state.stats("q").uid();
        assertThat(cachedTakes(NODE)).containsExactly(new Result.Taken(uid, 1, 2), new Result.Taken(uid, 5, 1));
        assertThat(cachedTakes(OTHER)).containsExactly(new Result.Taken(uid, 3, 2));
        assertThat(cachedTakes(new UUID(5, 5))).isEmpty();

        for (int serial = 3; serial <= Session.MAX_CACHED_RESULTS + 1; serial++) {
            state.apply(1 + serial, 0, batch(serial), Changes.NONE);
        }
        assertThat(cachedTakes(NODE))
                .as("the first result is no longer cached")
                .containsExactly(new Result.Taken(uid, 5, 1));
        state.apply(100, 0, new CommandBatch(NODE, 2, 1, List.of(send)), Changes.NONE);
        assertThat(cachedTakes(NODE)).as("after a restart").isEmpty();
    }

    private List<Result.Taken> cachedTakes(UUID member) {
        return QueueState.cachedTakes(new WireReader("snapshot", state.snapshot()), member);
    }

    @Test
    void cachedResultsAreBoundedInBytes() {
        int last = 40;
        for (int serial = 1; serial <= last; serial++) {
            state.apply(serial, 0, incompressibleBatch(serial, 10_000), Changes.NONE);
        }

        assertThat(state.cachedResults(NODE, 1, last)).hasSize(10_000);
        assertThat(state.cachedResults(NODE, 1, last - 1)).hasSize(10_000);
        assertThat(state.cachedResults(NODE, 1, last - 3)).isNull();
        assertThat(state.snapshot().length).isLessThan(Session.MAX_CACHED_RESULT_BYTES + 1_000);
    }

    @Test
    void newestResultIsCachedRegardlessOfSize() {
        state.apply(1, 0, batch(1), Changes.NONE);
        state.apply(2, 0, incompressibleBatch(2, 60_000), Changes.NONE);

        assertThat(state.cachedResults(NODE, 1, 1)).isNull();
        assertThat(state.cachedResults(NODE, 1, 2)).hasSize(60_000);
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    @Test
    @Tag("heavy")
    void waitersAreNotifiedWhenLeaseCapacityIsFreed() {
        List<ReplicatedQueueStats> reported = new ArrayList<>();
        Changes changes = new Changes() {
            @Override
            public void stats(ReplicatedQueueStats stats) {
                reported.add(stats);
            }
        };
        int maxLeased = ReplicatedQueueStats.MAX_LEASED;
        apply(new Command.SendAll("orders", Collections.nCopies(maxLeased + 1, EMPTY)), changes);
        var first = (Result.Leased) apply(new Lease("orders", maxLeased, 0, 0, 7), changes);
        assertThat(first.count()).isEqualTo(maxLeased);
        assertThat(((Result.Leased) apply(new Lease("orders", 1, 0, 0, 0), changes)).count())
                .isZero();
        assertThat(reported.get(2).hasMoreAvailableThan(reported.get(1))).isFalse();

        var done = new Delivery(first.firstId(), first.entry());
        apply(new DeliveryCommand.Ack("orders", first.queueUid(), List.of(done)), changes);

        assertThat(reported.get(3).hasMoreAvailableThan(reported.get(2))).isTrue();
    }

    /** A message takes space in the log even if it has no payload. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1_000})
    void headMessageDoesNotPinExpiredBodies(int size) {
        List<Long> removed = new ArrayList<>();
        Changes changes = new Changes() {
            @Override
            public void removed(long bodyQueue, long firstBody, long count) {
                removed.add(count);
            }
        };
        MessageBody body = new MessageBody(new byte[size], "text/plain", Map.of(), 0, null);
        apply(new Command.Send("orders", body), changes);
        apply(new Command.Configure("orders", Map.of(Setting.TIME_TO_LIVE, 1L)), changes);
        apply(new Command.SendAll("orders", Collections.nCopies(500, body)), changes);
        time = 1;
        apply(new DeliveryCommand.PassTime("orders"), changes);
        assertThat(removed).isEmpty();

        QueueState.PinningBodies pinning = state.findPinningBodies(10_000, 10).get(0);
        assertThat(pinning.bodies()).containsExactly(new StoredMessage(1, pinning.queueUid(), 1));
        var rewrittenBody = new Rewritten(1, pinning.queueUid(), 1, body);
        apply(new Rewrite("orders", pinning.queueUid(), List.of(rewrittenBody)), changes);

        assertThat(removed).containsExactly(501L);
        assertThat(state.stats("orders").deliveries().headTracked())
                .as("it takes no heap")
                .isFalse();
        assertThat(state.findPinningBodies(10_000, 10)).isEmpty();
        assertThat(((Result.Taken) apply(new Command.Take("orders", 1), changes)).firstId())
                .isEqualTo(1);
    }

    /** Each queue pins little, but the log must retain the total. */
    @Test
    void pinningBodiesOfManyQueuesAreRewrittenWhenTheirTotalIsLarge() {
        int queues = 50;
        for (int i = 0; i < queues; i++) {
            String queue = "orders" + i;
            apply(new Command.SendAll(queue, Collections.nCopies(100, EMPTY)));
            apply(new Lease(queue, 1, 0, 0, 7));
            apply(new Command.Take(queue, 99));
        }
        // A long backlog is not rewritten for a few deletions in its middle, and does not block the other queues.
        apply(new Command.SendAll("long", Collections.nCopies(5_000, EMPTY)));
        for (int id = 2; id <= 202; id++) {
            apply(new DeliveryCommand.Delete("long", id));
        }
        int rewritten = 0;
        for (QueueState.PinningBodies old : state.findPinningBodies(100_000, queues)) {
            StoredMessage one = old.bodies().get(0);
            var rewrittenBody = new Rewritten(one.id(), one.bodyQueue(), one.body(), EMPTY);
            apply(new Rewrite(old.queue(), old.queueUid(), List.of(rewrittenBody)));
            rewritten++;
        }
        assertThat(state.findPinningBodies(100_000, 10)).isEmpty();
        assertThat(rewritten).isBetween(queues / 2, queues - 1);
    }

    /** Without a shared budget each queue would be exact and take 4 MB of heap. */
    @Test
    @Tag("heavy")
    void queuesWithByteLimitsShareOneBucketBudget() {
        int many = 12;
        for (int i = 0; i < many; i++) {
            String queue = "orders" + i;
            apply(new Command.Configure(queue, Map.of(Setting.MAX_BYTES, 1L << 40)));
            apply(new Command.SendAll(queue, Collections.nCopies(65_000, EMPTY)));
        }
        long buckets = state.queues().bucketBudget.total();
        assertThat(buckets).isBetween(BucketBudget.MAX_BUCKETS / 2L, (long) BucketBudget.MAX_BUCKETS);
        state = QueueState.restore(state.snapshot());
        assertThat(state.queues().bucketBudget.total()).isEqualTo(buckets);
        for (int i = 0; i < many; i++) {
            apply(new Command.DeleteQueue("orders" + i));
        }
        assertThat(state.queues().bucketBudget.total()).isZero();
    }

    @Test
    void groupHeaderIsIgnoredAtLevel1() {
        MessageBody body = new MessageBody(new byte[0], "text/plain", Map.of(":group", "x"), 0, null);
        Command send = new Command.SendAll("orders", List.of(body, body, body));
        var batch = new CommandBatch(CommandCodec.LEVEL_1, NODE, 1, 1, List.of(send, new Command.Take("orders", 3)));

        var outcome = (BatchResult.Applied) state.apply(1, 0, batch, Changes.NONE);

        assertThat(((Result.Taken) outcome.results().get(1)).count()).isEqualTo(3);
    }

    @Test
    void keysWithoutAWindowAreNotKept() {
        apply(new Command.Configure("orders", Map.of(Setting.DEDUPLICATION_WINDOW, 0L)));
        int before = state.snapshot().length;
        Command keyed = sendWithKeys(1_000);
        apply(keyed);
        apply(new Command.Purge("orders"));

        assertThat(state.snapshot().length).isLessThan(before + 6_000); // the results stay cached for a while
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    /** One entry evicts a bounded number of keys, so some expired ones are still stored. */
    @Test
    @Tag("heavy")
    void expiredKeyStaysExpiredWhenTheWindowGrows() {
        setWindow(1_000);
        Command keyed = sendWithKeys(1_500);
        var first = (Result.SentEach) apply(keyed);
        time = 3_000;
        setWindow(600_000);
        state = QueueState.restore(state.snapshot());

        var second = (Result.SentEach) apply(keyed);

        assertThat(second.ids()).doesNotContainAnyElementsOf(first.ids());
        assertThat(apply(keyed)).as("within the new window").isEqualTo(second);
    }

    /** Uses more messages than callers may hold at once. The first caller gives up after the others have taken theirs. */
    @ParameterizedTest
    @CsvSource({"1, 7000", "3, 1000"})
    void anyNumberOfDeadLettersThatSurvivedAPurgeCanBeReturned(int callers, int each) {
        int many = callers * each;
        apply(new Command.SendAll("orders", Collections.nCopies(many, EMPTY)));
        for (int rejected = 0; rejected < many; rejected += 1_000) {
            apply(rejectionOf("orders", (Result.Leased) apply(new Lease("orders", 1_000, 0, 0, 7))));
        }
        apply(new Command.Purge("orders"));
        apply(new DeliveryCommand.Requeue("orders", 0, many));
        state = QueueState.restore(state.snapshot());

        for (int caller = 0; caller < callers; caller++) {
            assertThat(((Result.Taken) apply(new Command.Take("orders", each))).count())
                    .isEqualTo(each);
        }

        assertThat(QueueState.restore(state.snapshot()).snapshot()).isEqualTo(state.snapshot());
        assertThat(apply(new Command.PutBack("orders", 1, returned(1, each)))).isEqualTo(new Result.PutBack(each));
    }

    @Test
    @Tag("heavy")
    void messageReturnedAfterManyTakesStillExpires() {
        apply(new Command.Configure("orders", Map.of(Setting.TIME_TO_LIVE, 1_000L)));
        for (int i = 0; i < 8; i++) {
            apply(new Command.SendAll("orders", Collections.nCopies(10_000, EMPTY)));
            apply(new Command.Take("orders", 10_000));
        }
        state = QueueState.restore(state.snapshot());
        apply(new Command.PutBack("orders", 1, returned(1, 10)));
        time = 1_000;
        apply(new DeliveryCommand.PassTime("orders"));

        assertThat(state.messages("orders", EnumSet.of(StoredState.READY), 0, 99))
                .isEmpty();
    }

    private static List<Command.Returned> returned(long from, long to) {
        return LongStream.rangeClosed(from, to)
                .mapToObj(id -> new Command.Returned(id, EMPTY))
                .toList();
    }

    private static Command sendWithKeys(int count) {
        return new SendEach(
                "orders",
                IntStream.range(0, count)
                        .mapToObj(i -> StateWithLog.outgoing(
                                new MessageBody(new byte[0], "text/plain", Map.of(), 0, "key " + i)))
                        .toList());
    }

    private Result apply(Command command) {
        return applyNext(state, time, command);
    }

    private Result apply(Command command, Changes changes) {
        return applyNext(state, time, command, CommandCodec.LEVEL, changes);
    }

    private void setWindow(long millis) {
        apply(new Command.Configure("orders", Map.of(Setting.DEDUPLICATION_WINDOW, millis)));
    }

    private static CommandBatch batch(long serial) {
        return new CommandBatch(NODE, 1, serial, List.of(new Command.DeleteQueue("nothing")));
    }

    /** Returns a batch with alternating result types, which run-length encoding cannot shrink. */
    private static CommandBatch incompressibleBatch(long serial, int commands) {
        List<Command> alternating = new ArrayList<>();
        for (int i = 0; i < commands / 2; i++) {
            alternating.add(new Command.DeleteQueue("nothing"));
            alternating.add(new Command.Take("nothing", 1));
        }
        return new CommandBatch(NODE, 1, serial, alternating);
    }
}
