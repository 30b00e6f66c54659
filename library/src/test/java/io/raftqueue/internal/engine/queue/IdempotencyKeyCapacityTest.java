package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Millions of idempotency keys are retained at once. The limit is reached at level 8, where it is lower. */
@Tag("deterministic")
class IdempotencyKeyCapacityTest {
    private static final int OLD_LIMIT = IdempotencyKeys.MAX_KEYS_BEFORE_LEVEL_9;
    private static final long MEMORY = 64 << 20;

    private static final LongSupplier ALLOCATED =
            ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())::getCurrentThreadAllocatedBytes;

    private final Queues queues = new Queues(1, CommandCodec.LEVEL_1, Rules::of);

    @Test
    @Tag("campaign")
    void overAMillionKeysAreRetainedWithoutEarlyEviction() {
        queues.upgradeTo(CommandCodec.LEVEL_8);
        QueueData queue = queues.create("orders", 0, new UUID(1, 1));
        IdempotencyKeys keys = new IdempotencyKeys(queues);
        boolean hasCapacity = true;
        long maxAllocated = 0;
        for (int i = 0; i < OLD_LIMIT; i++) {
            long before = ALLOCATED.getAsLong();
            hasCapacity &= keys.hasCapacityFor(1, 0);
            keys.add(queue, "key " + i, "", 7, i + 1, i % 10);
            maxAllocated = Math.max(maxAllocated, ALLOCATED.getAsLong() - before);
        }

        assertThat(maxAllocated)
                .as("peak allocation per key: copying megabytes would stall all other commands")
                .isLessThan(200_000);
        assertThat(hasCapacity).as("capacity for every key").isTrue();
        assertThat(OLD_LIMIT).isGreaterThan(1_000_000);
        assertThat(keys.hasCapacityFor(1, 599_999)).isFalse();
        for (int i = 0; i < OLD_LIMIT; i += 1_000) {
            assertThat(keys.find(queue, "key " + i, 599_999).id()).isEqualTo(i + 1);
        }
        assertThat(keys.find(queue, "another", 599_999)).isNull();
        assertThat(keys.heapBytes()).isBetween(1L, MEMORY);
        byte[] serialized = serialized(keys);
        assertThat(serialized(IdempotencyKeys.read(new WireReader("keys", serialized), queues, CommandCodec.LEVEL)))
                .isEqualTo(serialized);
        assertThat(keys.hasCapacityFor(OLD_LIMIT / 10, 600_000))
                .as("a tenth has expired")
                .isTrue();
        assertThat(keys.hasCapacityFor(OLD_LIMIT / 10 + 1, 600_000)).isFalse();
        assertThat(keys.find(queue, "key 0", 600_000)).isNull();
        assertThat(keys.find(queue, "key 1", 600_000).id()).isEqualTo(2);
    }

    @Test
    @Tag("campaign")
    void onlyNewKeysAreRejectedAtCapacity() {
        QueueState state = new QueueState();

        fillToOldLimit(state);

        assertThat(send(state, 599_999, OLD_LIMIT, 1)).isEqualTo(new Result.Refused(Result.Refusal.TOO_MANY_KEYS));
        assertThat(send(state, 599_999, 7, 1)).isEqualTo(new Result.SentEach(List.of(8L)));
        assertThat(send(state, 599_999, -1, 1)).isEqualTo(new Result.SentEach(List.of(OLD_LIMIT + 1L)));
        assertThat(send(state, 600_000, OLD_LIMIT, 1)).isEqualTo(new Result.SentEach(List.of(OLD_LIMIT + 2L)));
        assertThat(send(state, 600_000, 7, 1))
                .as("its window has expired")
                .isEqualTo(new Result.SentEach(List.of(OLD_LIMIT + 3L)));
    }

    /** A key may be retained for a week. To free capacity sooner, an operator must change the queue that used it up. */
    @Test
    @Tag("campaign")
    void deletingAQueueOrShorteningItsWindowFreesCapacity() {
        QueueState state = new QueueState();
        configure(state, "orders", 604_800_000);
        fillToOldLimit(state);
        var full = new Result.Refused(Result.Refusal.TOO_MANY_KEYS);
        assertThat(send(state, 1_000, OLD_LIMIT, 1)).isEqualTo(full);

        QueueState deleted = QueueState.restore(state.snapshot());
        apply(deleted, 1_000, new Command.DeleteQueue("orders"));
        assertThat(send(deleted, 1_000, 0, 10_000)).isInstanceOf(Result.SentEach.class);
        assertThat(deleted.heapUsage().ofQueues()).as("the heap of 10,000 keys").isLessThan(1_000_000);

        configure(state, "orders", 1_000);
        assertThat(send(state, "mails", 1_000, 0, 10_000)).isInstanceOf(Result.SentEach.class);
        assertThat(send(state, 1_000, 7, 1))
                .as("an existing key expires with the shorter window")
                .isEqualTo(new Result.SentEach(List.of(OLD_LIMIT + 1L)));
    }

    @Test
    @Tag("campaign")
    void queueThatFillsTheKeysLeavesAReserveToOthers() {
        QueueState state = new QueueState();
        fillToOldLimit(state);
        var full = new Result.Refused(Result.Refusal.TOO_MANY_KEYS);
        assertThat(send(state, 0, OLD_LIMIT, 1)).isEqualTo(full);

        for (int from = 0; from < 160_000; from += 10_000) {
            assertThat(send(state, "mails", 0, from, 10_000)).isInstanceOf(Result.SentEach.class);
        }
        assertThat(send(state, "mails", 0, 160_000, 1)).isEqualTo(full);
        assertThat(send(state, "invoices", 0, 0, 10_000)).isInstanceOf(Result.SentEach.class);
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    @Test
    @Tag("campaign")
    void level9AcceptsMoreKeysAndKeepsThemInSnapshots() {
        QueueState state = new QueueState();

        int from = fillToOldLimit(state);
        assertThat(send(state, 0, from, 1)).isEqualTo(new Result.Refused(Result.Refusal.TOO_MANY_KEYS));

        applyNext(state, 0, new DeliveryCommand.PassTime("orders"));
        for (; from <= OLD_LIMIT + IdempotencyKeys.RESERVE; from += 10_000) {
            assertThat(send(state, 0, from, 10_000)).isInstanceOf(Result.SentEach.class);
        }

        QueueState restored = QueueState.restore(state.snapshot());
        assertThat(send(restored, 599_999, 7, 1)).isEqualTo(new Result.SentEach(List.of(8L)));
        assertThat(send(restored, 599_999, from - 1, 1)).isEqualTo(new Result.SentEach(List.of((long) from)));
    }

    /** Keys are untrusted input, and an attacker can search for keys whose hashes share a prefix. */
    @Test
    @Tag("slow")
    void hashesWithACommonPrefixDoNotSlowLookups() {
        KeyTable table = new KeyTable();
        assertTimeoutPreemptively(Duration.ofSeconds(20), () -> {
            for (int i = 0; i < 300_000; i++) {
                long low = i * 0x9E3779B97F4A7C15L;
                assertThat(table.find(new UUID(7, low))).isNull();
                table.put(new UUID(7, low), i + 1, 0, 0);
            }
        });
    }

    @Test
    void expiredKeysAreEvictedWithoutNewKeys() {
        QueueState state = new QueueState();
        send(state, 0, 0, 3_000);
        for (int i = 0; i < 3; i++) {
            send(state, 600_000, -1, 1);
        }
        assertThat(state.snapshot().length).as("snapshot size").isLessThan(10_000);
    }

    /**
     * @param from the number of the first key; -1 for no key
     */
    private static Result send(QueueState state, long time, int from, int count) {
        return send(state, "orders", time, from, count);
    }

    private static Result send(QueueState state, String queue, long time, int from, int count) {
        List<SendingCommand.OutgoingMessage> all = new ArrayList<>(count);
        for (int i = from; i < from + count; i++) {
            String key = i < 0 ? null : "key " + i;
            all.add(new SendingCommand.OutgoingMessage(
                    new MessageBody(new byte[0], "text/plain", Map.of(), 0, key), -1, -1));
        }
        return apply(state, time, new SendingCommand.SendEach(queue, all));
    }

    private static void configure(QueueState state, String queue, long window) {
        apply(state, 0, new Command.Configure(queue, Map.of(Setting.DEDUPLICATION_WINDOW, window)));
    }

    private static Result apply(QueueState state, long time, Command command) {
        return applyNext(state, time, command, Math.max(CommandCodec.LEVEL_8, state.level()), Changes.NONE);
    }

    /** Returns the number of the next key. */
    private static int fillToOldLimit(QueueState state) {
        int from = 0;
        for (; from < OLD_LIMIT; from += 10_000) {
            assertThat(send(state, 0, from, 10_000)).isInstanceOf(Result.SentEach.class);
        }
        return from;
    }

    /**
     * Compares the table with a sorted map while it grows and shrinks by thousands of entries, with closely spaced
     * hashes.
     */
    @Test
    @Tag("campaign")
    void tableBehavesLikeASortedMap() {
        for (long seed = 0; seed < 3; seed++) {
            Random random = new Random(seed);

            KeyTable table = new KeyTable();
            TreeMap<UUID, long[]> reference = new TreeMap<>();
            for (int i = 0; i < 12_000; i++) {
                boolean grows = i / 2_000 % 2 == 0;
                UUID hash = new UUID(
                        new long[] {Long.MIN_VALUE, -1, 0, Long.MAX_VALUE}[random.nextInt(4)], random.nextInt(2_000));
                KeyTable.Key key = table.find(hash);
                assertThat(key != null).as("seed %d: %s", seed, hash).isEqualTo(reference.containsKey(hash));
                if (key != null) {
                    assertThat(new long[] {key.id(), key.fingerprint(), key.time()})
                            .isEqualTo(reference.get(hash));
                }
                if (grows && random.nextInt(9) > 0) {
                    long[] values = {i + 1, random.nextLong(), random.nextInt(50) + i / 100};
                    table.put(hash, values[0], values[1], values[2]);
                    reference.put(hash, values);
                } else if (!reference.isEmpty() && random.nextBoolean()) {
                    UUID first = Collections.min(
                            reference.keySet(), // ties on time are broken by hash
                            Comparator.comparingLong(
                                            (UUID candidate) -> reference.get(candidate)[2])
                                    .thenComparing(candidate -> candidate));
                    assertThat(table.firstTime()).isEqualTo(reference.remove(first)[2]);
                    table.removeFirst();
                    assertThat(table.find(first)).isNull();
                }
                assertThat(table.size()).isEqualTo(reference.size());
            }
            assertThat(serialized(table)).as("seed %d", seed).isEqualTo(serialized(reference));
        }
    }

    private static byte[] serialized(IdempotencyKeys keys) {
        return Images.bytesOf(image -> keys.write(image, CommandCodec.LEVEL));
    }

    private static byte[] serialized(KeyTable table) {
        return Images.bytesOf(table::write);
    }

    private static byte[] serialized(TreeMap<UUID, long[]> reference) {
        WireWriter out = new WireWriter(100);
        out.putVarint(reference.size());
        reference.forEach((hash, values) -> {
            out.putUuid(hash);
            out.putVarint(values[0]);
            out.putLong(values[1]);
            out.putVarint(values[2]);
        });
        return out.toByteArray();
    }
}
