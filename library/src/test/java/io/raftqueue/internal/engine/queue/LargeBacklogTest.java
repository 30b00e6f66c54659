package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.deadLetterQueue;
import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.simulation.Threads;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The memory of a message, and the work of one step, do not grow with the backlog. Work is counted in allocated bytes. */
@Tag("deterministic")
@Tag("heavy")
class LargeBacklogTest {
    private static final int COUNT = 20_000;
    private static final int STEP = Rules.Limits.DEFAULT.maxExpirations();
    private static final long HOUR = 3_600_000;
    private static final MessageBody PLAIN = body(Map.of());

    private QueueState state = new QueueState();
    private int level = CommandCodec.LEVEL;
    private long time;
    private long released;

    /** The limits are those of a 256 MB heap for the capacities in the manual. */
    @ParameterizedTest
    @CsvSource({
        "delayed, 17",
        "priority, 15",
        "groups, 26",
        "own group, 32",
        "name, 42",
        "key, 46",
        "retry, 16",
        "dead, 16"
    })
    void messageTakesFewBytes(String kind, int maxBytes) {
        fill(kind);

        assertThat((state.usage("big").messageHeap() + state.usage("big").keyHeap()) / COUNT)
                .isBetween(4L, (long) maxBytes);
    }

    private void fill(String kind) {
        send("big", COUNT, i -> switch (kind) {
            case "delayed" -> new OutgoingMessage(PLAIN, HOUR + i * 7_919L % 86_400 * 1_000, -1);
            case "priority" ->
                scheduled(ReservedHeaders.PRIORITY, "" + (1 + i % 9), 1 + i % 9, Scheduling.OnName.UNNAMED);
            case "groups" -> grouped("g" + i % 100);
            case "own group" -> grouped("g" + i);
            case "name" -> scheduled(ReservedHeaders.NAME, "n" + i, 0, Scheduling.OnName.KEEP);
            case "key" -> new OutgoingMessage(new MessageBody(new byte[1], "text/plain", Map.of(), 0, "k" + i), -1, -1);
            default -> new OutgoingMessage(PLAIN, -1, -1);
        });
        for (int i = 0; i < COUNT / 1_000 && List.of("retry", "dead").contains(kind); i++) {
            Result.Leased leased = lease("big", 1_000);
            NackType type = kind.equals("dead") ? NackType.REJECT : NackType.RETRY;
            apply(nackOf("big", leased, type, HOUR, PLAIN));
        }
    }

    @ParameterizedTest
    @CsvSource({"own group", "key", "retry"})
    void imageCostsLittleAndKeepsItsContent(String kind) {
        fill(kind);
        byte[] before = state.snapshot();

        StateImage[] image = new StateImage[1];
        assertThat(Threads.allocatedBy(() -> image[0] = state.freeze()))
                .as("mostly for cached results")
                .isLessThan(80_000);
        send("big", 1_000, i -> grouped("g" + i));
        apply(new Command.Purge("big"));
        time += HOUR;
        passUntilNothingIsDue();

        assertThat(image[0].toByteArray()).isEqualTo(before).hasSizeGreaterThan(200_000);
    }

    @Test
    void purgeTakesEffectAtOnceAndReleasesItsBodiesInSteps() {
        fill("retry");
        send("big", COUNT, i -> i % 2 == 0 ? grouped("g") : new OutgoingMessage(PLAIN, -1, -1));

        assertThat(apply(new Command.Purge("big"))).isEqualTo(new Result.Purged(2 * COUNT));

        assertThat(state.stats("big").depth() + state.stats("big").deliveries().delayed())
                .isZero();
        send("big", 1, i -> grouped("g"));
        Result.Leased fresh = lease("big", 10);
        assertThat(fresh.firstId()).isEqualTo(2 * COUNT + 1);
        var late = new DeliveryCommand.Ack("big", fresh.queueUid(), List.of(new Delivery(COUNT, Long.MAX_VALUE)));
        assertThat(apply(late)).as("an ack of a purged message").isEqualTo(new Result.Settled(List.of(0)));
        assertThat(passUntilNothingIsDue()).isBetween(COUNT / STEP, 2 * COUNT / STEP);
        assertThat(released).as("bodies and error texts").isEqualTo(3 * COUNT);
        assertThat(state.heapUsage().ofQueues()).isLessThan(2_000);
    }

    @Test
    void unfinishedPurgesSurviveARestart() {
        for (int purge = 0; purge < 2; purge++) {
            send("big", 12_000, i -> i % 2 == 0 ? grouped("g") : new OutgoingMessage(PLAIN, -1, -1));
            apply(new Command.Purge("big"));
        }
        while (state.findDueQueue(time) != null) {
            byte[] snapshot = state.snapshot();
            state = QueueState.restore(snapshot);
            assertThat(state.snapshot()).isEqualTo(snapshot);
            apply(new DeliveryCommand.PassTime("big"));
        }
        assertThat(released).isEqualTo(24_000);
    }

    @Test
    void releasedLevelPurgesInOneStep() {
        level = CommandCodec.LEVEL_7;
        fill("retry");

        apply(new Command.Purge("big"));

        assertThat(released).isEqualTo(2 * COUNT);
    }

    @Test
    void massExpiryDoesNotDelayTheTimersOfOtherQueues() {
        send("a", COUNT, i -> new OutgoingMessage(PLAIN, 1_000, -1));
        send("z", 10, i -> new OutgoingMessage(PLAIN, 2_000, -1));

        time = 2_000;
        apply(new DeliveryCommand.PassTime("a"));

        assertThat(state.stats("z").depth()).isEqualTo(10);
        assertThat(state.stats("a").depth()).isBetween(1L, (long) STEP);
    }

    @Test
    void sendBehindTheDelayedMessagesOfItsGroupDoesNotReadThem() {
        var create = new ConfigureOptions(ConfigureOptions.Precondition.ABSENT, null, Map.of(), Set.of(), 0);
        apply(new Command.Configure("big", Map.of(Setting.FIFO, 1L, Setting.DELAY, HOUR), create));
        send("big", COUNT, i -> grouped("g"));
        apply(new Command.Configure("big", Map.of(Setting.DELAY, 0L)));
        send("big", 1, i -> grouped("g"));

        assertThat(Threads.allocatedBy(() -> send("big", 1, i -> grouped("g")))).isLessThan(50_000);
        assertThat(state.stats("big").deliveries().blocked()).isEqualTo(2);
    }

    @Test
    void cleanerStartsAtTheOldestBodyAndReadsNoOthers() {
        fill("delayed");
        var large = new MessageBody(new byte[1 << 20], "text/plain", Map.of(), 0, null);
        apply(new Command.SendAll("big", Collections.nCopies(5, large)));
        apply(new Command.Take("big", 5));

        int rounds = 0;
        for (; !state.findPinningBodies(1, 1_000).isEmpty(); rounds++) {
            assertThat(Threads.allocatedBy(() -> state.findPinningBodies(1, 10)))
                    .isLessThan(20_000);
            QueueState.PinningBodies old = state.findPinningBodies(1, 1_000).get(0);
            apply(new Rewrite(
                    "big",
                    old.queueUid(),
                    old.bodies().stream()
                            .map(at -> new Rewritten(at.id(), at.bodyQueue(), at.body(), PLAIN))
                            .toList()));
        }

        assertThat(rounds).isEqualTo(COUNT / 1_000);
        assertThat(released).isEqualTo(COUNT + 5);
    }

    @Test
    void deadLettersAreNotRewrittenForLessGarbageThanTheirOwnSize() {
        fill("dead");
        send("big", COUNT, i -> new OutgoingMessage(PLAIN, -1, -1));
        apply(new Command.Take("big", COUNT));

        assertThat(state.findPinningBodies(1, 1_000)).isEmpty();
    }

    @Test
    void otherDeadLettersPassALongGroupThatCannotMove() {
        holdBackGroup();

        assertThat(findMovable()).containsExactly(COUNT + 3L);
        assertThat(Threads.allocatedBy(() -> state.findMovableDeadLetters("", 2)))
                .as("the group is not read again")
                .isLessThan(COUNT);
    }

    @ParameterizedTest
    @CsvSource({"earlier failure, 1", "higher limit, 2", "deletion, 3"})
    void aSearchForDeadLettersToMoveNoticesChangesBehindIt(String change, long firstId) {
        Result.Leased earlier = holdBackGroup();
        assertThat(findMovable()).hasSize(1);

        switch (change) {
            case "earlier failure" -> reject(earlier);
            case "higher limit" -> apply(new Command.Configure("dead", Map.of(Setting.MAX_BYTES, 2_000L)));
            default -> apply(new DeliveryCommand.Delete("big", 2));
        }

        assertThat(findMovable()).startsWith(firstId);
    }

    /** Message 1 stays leased. Dead letter 2 is too large to move, and all others but the last are of its group. */
    private Result.Leased holdBackGroup() {
        apply(new Command.Configure("dead", Map.of(Setting.MAX_BYTES, 1_000L)));
        apply(deadLetterQueue("big", "dead"));
        apply(new Command.Send("big", PLAIN));
        Result.Leased earlier = lease("big", 1);
        var large = new MessageBody(new byte[1_001], "text/plain", Map.of(ReservedHeaders.GROUP, "g"), 0, null);
        send("big", COUNT + 2, i -> i == 0 ? new OutgoingMessage(large, -1, -1) : grouped(i <= COUNT ? "g" : "other"));
        for (int i = 0; i < COUNT + 2; i++) {
            reject(lease("big", 1));
        }
        return earlier;
    }

    private void reject(Result.Leased leased) {
        apply(nackOf("big", leased, NackType.REJECT, 0, PLAIN));
    }

    /** Searches several times, as the leader does, because one search reads only a part of a long backlog. */
    private List<Long> findMovable() {
        for (int i = 0; i < 3; i++) {
            DeadLetterMoves.Candidates found = state.findMovableDeadLetters("", 2);
            if (found != null) {
                return found.messages().stream().map(StoredMessage::id).toList();
            }
        }
        return List.of();
    }

    @Test
    void tenThousandQueuesFitFromLevel8On() {
        level = CommandCodec.LEVEL_7;
        IntStream.range(0, ReplicatedQueueStats.DEFAULT_MAX_QUEUES)
                .forEach(i -> apply(new Command.Send("q" + i, PLAIN)));
        var refused = new Result.Refused(Result.Refusal.TOO_MANY_QUEUES);
        assertThat(apply(new Command.Send("one more", PLAIN))).isEqualTo(refused);

        level = CommandCodec.LEVEL_8;
        for (int i = 0; i < ReplicatedQueueStats.MAX_QUEUES; i++) {
            apply(new Command.SendAll("q" + i, Collections.nCopies(i < 2_000 ? 200 : 1, PLAIN)));
        }

        assertThat(apply(new Command.Send("another", PLAIN))).isEqualTo(refused);
        assertThat(state.heapUsage().ofQueues())
                .as("the buckets of their ranges")
                .isLessThan(16 << 20);
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    private int passUntilNothingIsDue() {
        int entries = 0;
        for (; state.findDueQueue(time) != null; entries++) {
            apply(new DeliveryCommand.PassTime("big"));
        }
        return entries;
    }

    private static MessageBody body(Map<String, String> headers) {
        return new MessageBody(new byte[100], "text/plain", headers, 0, null);
    }

    private static OutgoingMessage grouped(String group) {
        return new OutgoingMessage(body(Map.of(ReservedHeaders.GROUP, group)), -1, -1);
    }

    private static OutgoingMessage scheduled(String header, String value, int priority, Scheduling.OnName onName) {
        return new OutgoingMessage(body(Map.of(header, value)), -1, -1, new Scheduling(priority, onName, false));
    }

    private void send(String queue, int count, IntFunction<OutgoingMessage> message) {
        for (int from = 0; from < count; from += 1_000) {
            List<OutgoingMessage> batch = IntStream.range(from, Math.min(count, from + 1_000))
                    .mapToObj(message)
                    .toList();
            assertThat(apply(new SendingCommand.SendEach(queue, batch))).isNotInstanceOf(Result.Refused.class);
        }
    }

    private Result.Leased lease(String queue, int count) {
        return (Result.Leased) apply(new DeliveryCommand.Lease(queue, count, 0, 0, 7));
    }

    private Result apply(Command command) {
        Changes changes = new Changes() {
            @Override
            public void removed(long bodyQueue, long firstBody, long count) {
                released += count;
            }
        };
        return applyNext(state, time, command, level, changes);
    }
}
