package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.several;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.Setting;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * With millions of waiting messages, the state and its snapshot stay within a few kilobytes and the stats stay
 * accurate.
 */
@Tag("deterministic")
class BacklogTest {
    private static final int TEN_MILLION = 10_000_000;
    private static final int EIGHT_KILOBYTES = 8 * 1024;

    private final QueueState state = new QueueState();
    private Backlog backlog = new Backlog(CommandCodec.LEVEL, new BucketBudget());

    @Test
    @Tag("slow")
    void mixedSizesAndTimesFitInAFewKilobytes() {
        Random random = new Random(42);
        long bytes = 0;
        long serial = 0;
        while (serial * 10_000 < TEN_MILLION) {
            int size = random.nextInt(2_000);
            MessageBody small = message(size, 1_700_000_000_000L + serial * 1_000);
            MessageBody big = message(size * 3, 1_700_000_000_000L + serial * 1_000 + 500);
            List<Command> commands = List.of(
                    new Command.SendAll("orders", Collections.nCopies(5_000, small)),
                    new Command.SendAll("orders", Collections.nCopies(5_000, big)));
            serial++;
            bytes += 5_000L * 4 * size;
            state.apply(serial, serial, new CommandBatch(new UUID(0, 1), 1, serial, commands), Changes.NONE);
        }

        assertThat(state.stats("orders").depth()).isEqualTo(TEN_MILLION);
        assertThat(state.stats("orders").bytes()).isEqualTo(bytes);
        assertThat(state.snapshot().length).isLessThan(EIGHT_KILOBYTES);
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    @Test
    @Tag("heavy")
    void shortBacklogIsExact() {
        ArrayDeque<long[]> reference = new ArrayDeque<>();
        Random random = new Random(7);
        for (int i = 0; i < 100_000; i++) {
            if (random.nextBoolean() && reference.size() < Backlog.MAX_BUCKETS) {
                long[] message = {random.nextInt(1_000), random.nextInt()};
                reference.add(message);
                backlog.add(message[0], 0, message[1], false);
            } else if (!reference.isEmpty()) {
                reference.remove();
                backlog.remove(1);
            }
            assertThat(backlog.messages()).isEqualTo(reference.size());
            assertThat(backlog.bytes())
                    .isEqualTo(reference.stream().mapToLong(m -> m[0]).sum());
            assertThat(backlog.oldestSentAt())
                    .isEqualTo(reference.isEmpty() ? 0 : reference.peek()[1]);
        }
    }

    @Test
    void longBacklogStaysAccurateWhileDraining() {
        ArrayDeque<long[]> reference = new ArrayDeque<>();
        Random random = new Random(8);
        long exactBytes = 0;
        for (int i = 0; i < 1_000_000; i++) {
            long[] message = {random.nextInt(1_000), 10L * i};
            reference.add(message);
            backlog.add(message[0], 0, message[1], false);
            exactBytes += message[0];
        }
        long sum = exactBytes;
        while (reference.size() > 1) {
            int count = Math.min(reference.size(), 1 + random.nextInt(5_000));
            for (int i = 0; i < count; i++) {
                exactBytes -= reference.remove()[0];
            }
            backlog.remove(count);
            assertThat(backlog.bytes()).isCloseTo(exactBytes, within(sum / Backlog.MAX_BUCKETS));
            if (!reference.isEmpty()) {
                assertThat(backlog.oldestSentAt()).isCloseTo(reference.peek()[1], within(100L));
            }
        }
        backlog.remove(backlog.messages());
        assertThat(backlog.bytes()).isZero();
    }

    @Test
    void backlogIsExactAgainAfterDraining() {
        for (int i = 0; i < 1_000_000; i++) {
            backlog.add(i % 2 == 0 ? 10 : 1_000, 0, i, false);
        }
        backlog.remove(999_990);
        // the queue was never empty, but the coarse buckets are removed along with their messages
        for (int i = 0; i < 1_000; i++) {
            backlog.add(7, 0, i, false);
            backlog.remove(1);
        }

        assertThat(backlog.bytes()).isCloseTo(7L * backlog.messages(), Percentage.withPercentage(1));
    }

    /**
     * With tiny and huge messages mixed, a byte limit holds to within 1/64, however many messages have passed through.
     */
    @Test
    void byteLimitHoldsForMixedSizes() {
        ArrayDeque<Integer> reference = new ArrayDeque<>();
        Random random = new Random(9);
        long limit = 50_000_000;
        long exactBytes = 0;
        int peak = 0;
        for (int i = 0; i < 300_000; i++) {
            int size = (int) Math.pow(10, random.nextDouble() * 6);
            boolean filling = i / 20_000 % 2 == 0;
            if (random.nextInt(10) < (filling ? 9 : 2)) {
                if (size <= limit - backlog.bytes()) {
                    reference.add(size);
                    backlog.add(size, 0, i, false);
                    exactBytes += size;
                }
            } else if (!reference.isEmpty()) {
                exactBytes -= reference.remove();
                backlog.remove(1);
            }
            peak = Math.max(peak, reference.size());
            assertThat(Math.abs(backlog.bytes() - exactBytes))
                    .as("after step %d, with %d waiting", i, reference.size())
                    .isLessThanOrEqualTo(limit / Backlog.BYTE_SHARE);
        }
        assertThat(peak).as("peak backlog").isGreaterThan(4 * Backlog.MAX_BUCKETS);
    }

    @Test
    void byteBoundedTakeNeverExceedsItsBound() {
        ArrayDeque<Integer> reference = new ArrayDeque<>();
        Random random = new Random(10);
        long takes = 0;
        for (int i = 0; i < 20_000; i++) {
            int size = random.nextInt(50) == 0 ? random.nextInt(1_000_000) : random.nextInt(100);
            reference.add(size);
            backlog.add(size, 0, i, false);
        }
        while (!reference.isEmpty()) {
            long maxBytes = 1_000_000L + random.nextInt(7_000_000);
            long count = backlog.countFitting(1_000, maxBytes);
            long bytes = 0;
            for (int i = 0; i < count; i++) {
                bytes += reference.remove();
            }
            assertThat(count).isBetween(1L, 1_000L);
            assertThat(bytes).isLessThanOrEqualTo(maxBytes);
            backlog.remove(count);
            takes++;
        }
        assertThat(takes).as("takes for 20,000 messages, 200 MB").isLessThan(5_000);
    }

    @Test
    void mergingSparesShortBacklogsAndKeepsTheTotals() {
        var random = new Random(11);
        Map.of("long", 5_000, "medium", 1_000, "short", 4).forEach((queue, count) -> {
            apply(new Command.Configure(queue, Map.of(Setting.MAX_BYTES, 1L << 40)));
            apply(new Command.SendAll(queue, several(count, () -> message(random.nextInt(100), 1))));
        });
        long bytes = state.stats("long").bytes();
        QueueUsage ofLong = state.usage("long");
        QueueUsage ofMedium = state.usage("medium");
        QueueUsage ofShort = state.usage("short");
        assertThat(state.mergeableBucketBytes()).isEqualTo((6_000L - 2 * 4) * BucketBudget.BUCKET_BYTES);

        assertThat(state.mostBuckets()).isEqualTo(5_000);

        apply(new MergeBuckets("any", 1_000));

        assertThat(state.usage("long").messageHeap()).isLessThan(ofLong.messageHeap() / 2);
        assertThat(state.usage("medium")).isEqualTo(ofMedium);
        QueueState restored = QueueState.restore(state.snapshot());
        assertThat(restored.mergeableBucketBytes()).isEqualTo(state.mergeableBucketBytes());

        apply(new MergeBuckets("any", 4));
        apply(restored, new MergeBuckets("any", 4));

        assertThat(state.mergeableBucketBytes()).isZero();
        assertThat(restored.hash()).isEqualTo(state.hash());
        assertThat(state.usage("short")).isEqualTo(ofShort);
        assertThat(state.stats("long").depth()).isEqualTo(5_000);
        assertThat(state.stats("long").bytes()).isEqualTo(bytes);
    }

    @Test
    void mergingEndsBelowAnyLimitAndLosesNoBytes() {
        var random = new Random(12);
        for (int limit = 4; limit < 70; limit++) {
            backlog = new Backlog(CommandCodec.LEVEL, new BucketBudget());
            for (int i = 0; i < 400; i++) {
                backlog.add((long) Math.pow(10, random.nextDouble() * 6), 0, i, false);
            }
            backlog.remove(1);
            backlog.removeAt(100, 50);
            long bytes = backlog.bytes();

            backlog.mergeBelow(limit);

            assertThat(backlog.buckets()).isLessThanOrEqualTo(limit);
            assertThat(backlog.bytes()).isEqualTo(bytes);
            backlog.remove(100);
            backlog.removeHoles(50);
            backlog.remove(249);
            assertThat(backlog.bytes()).isZero();
        }
    }

    /** All of this backlog's bytes are at its head, so two buckets would be enough to tell that they have left. */
    @Test
    void aMergedQueueAcceptsSendsAgainOnceItsLargeMessagesAreTaken() {
        apply(new Command.Configure("q", Map.of(Setting.MAX_BYTES, 1_050_000L)));
        apply(new Command.SendAll("q", Collections.nCopies(10, message(100_000, 1))));
        apply(new Command.SendAll("q", Collections.nCopies(990, message(10, 1))));

        apply(new MergeBuckets("any", MergeBuckets.MIN_LIMIT));
        apply(new Command.Take("q", 10, 0, false));
        apply(new Command.SendAll("q", List.of(message(100_000, 1))));

        assertThat(state.stats("q").depth())
                .as(
                        "with 9,900 bytes waiting, the queue counts %d",
                        state.stats("q").bytes())
                .isEqualTo(991);
    }

    /** A queue whose consumers have caught up may never be quite empty. */
    @Test
    @Tag("gate")
    @Tag("heavy")
    void aBacklogThatHasShrunkKeepsNoHeapBeyondItsAccount() {
        var backlogs = new ArrayDeque<Backlog>();
        long before = retainedHeap();
        for (int queue = 0; queue < 200; queue++) {
            backlog = new Backlog(CommandCodec.LEVEL_10, new BucketBudget());
            for (int i = 0; i < 60_000; i++) {
                backlog.add(10, 0, 1, true);
            }
            backlog.remove(59_999);
            backlogs.add(backlog);
        }

        assertThat(retainedHeap() - before).isLessThan(20 << 20);
        assertThat(backlogs).map(Backlog::heapBytes).containsOnly((long) BucketBudget.BUCKET_BYTES);
    }

    private static long retainedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private void apply(Command command) {
        apply(state, command);
    }

    private static void apply(QueueState target, Command command) {
        applyNext(target, target.appliedIndex() + 1, command);
    }

    private static MessageBody message(int size, long sentAt) {
        return new MessageBody(new byte[size], "text/plain", Map.of(), sentAt, null);
    }
}
