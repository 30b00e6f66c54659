package io.raftqueue.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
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

/** More than a million idempotency keys are retained at once, in bounded memory. */
class KeysTest {
    private static final long MEMORY = 64 << 20;

    private static final LongSupplier ALLOCATED =
            ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())::getCurrentThreadAllocatedBytes;

    private final Queues queues = new Queues(1, CommandCodec.FIRST_LEVEL, Rules::of);

    @Test
    @Tag("campaign")
    void overAMillionKeysAreKnownAndNoneIsForgottenEarly() {
        queues.reach(CommandCodec.LEVEL);
        Queue queue = queues.create("orders");
        Keys keys = new Keys(queues);
        boolean room = true;
        long most = 0;
        for (int i = 0; i < Keys.MOST; i++) {
            long before = ALLOCATED.getAsLong();
            room &= keys.hasRoomFor(1, 0);
            keys.add(queue, "key " + i, 7, i + 1, i % 10);
            most = Math.max(most, ALLOCATED.getAsLong() - before);
        }

        assertThat(most)
                .as("peak allocation per key: copying megabytes would stall all other commands")
                .isLessThan(200_000);
        assertThat(room).as("capacity for every key").isTrue();
        assertThat(Keys.MOST).isGreaterThan(1_000_000);
        assertThat(keys.hasRoomFor(1, 599_999)).isFalse();
        for (int i = 0; i < Keys.MOST; i += 1_000) {
            assertThat(keys.find(queue, "key " + i, 599_999).id()).isEqualTo(i + 1);
        }
        assertThat(keys.find(queue, "another", 599_999)).isNull();
        assertThat(arrayBytes(keys)).isBetween(1L, MEMORY);
        byte[] written = written(keys);
        assertThat(written(Keys.read(new WireReader("keys", written), queues, CommandCodec.LEVEL)))
                .isEqualTo(written);
        assertThat(keys.hasRoomFor(Keys.MOST / 10, 600_000))
                .as("a tenth has expired")
                .isTrue();
        assertThat(keys.hasRoomFor(Keys.MOST / 10 + 1, 600_000)).isFalse();
        assertThat(keys.find(queue, "key 0", 600_000)).isNull();
        assertThat(keys.find(queue, "key 1", 600_000).id()).isEqualTo(2);
    }

    @Test
    @Tag("campaign")
    void whenAllAreKnownNewOnesAreRefusedAndNothingElse() {
        QueueState state = new QueueState();
        long index = 1;
        for (int from = 0; from < Keys.MOST; from += 10_000) {
            assertThat(send(state, index++, 0, from, 10_000)).isInstanceOf(Result.SentEach.class);
        }

        assertThat(send(state, index++, 599_999, Keys.MOST, 1))
                .isEqualTo(new Result.Refused(Result.Refusal.TOO_MANY_KEYS));
        assertThat(send(state, index++, 599_999, 7, 1)).isEqualTo(new Result.SentEach(List.of(8L)));
        assertThat(send(state, index++, 599_999, -1, 1)).isEqualTo(new Result.SentEach(List.of(Keys.MOST + 1L)));
        assertThat(send(state, index++, 600_000, Keys.MOST, 1)).isEqualTo(new Result.SentEach(List.of(Keys.MOST + 2L)));
        assertThat(send(state, index, 600_000, 7, 1))
                .as("its window has expired")
                .isEqualTo(new Result.SentEach(List.of(Keys.MOST + 3L)));
    }

    /** A key may be retained for a week. To free capacity sooner, an operator must change the queue that used it up. */
    @Test
    @Tag("campaign")
    void aDeletedQueueAndAShorterWindowMakeRoomForOtherKeys() {
        QueueState state = new QueueState();
        long index = 1;
        configure(state, index++, "orders", 604_800_000);
        for (int from = 0; from < Keys.MOST; from += 10_000) {
            assertThat(send(state, index++, 0, from, 10_000)).isInstanceOf(Result.SentEach.class);
        }
        var full = new Result.Refused(Result.Refusal.TOO_MANY_KEYS);
        assertThat(send(state, index++, "mails", 1_000, 0, 1)).isEqualTo(full);

        QueueState deleted = QueueState.restore(state.snapshot());
        apply(deleted, index, 1_000, new Command.DeleteQueue("orders"));
        assertThat(send(deleted, index + 1, "mails", 1_000, 0, 10_000)).isInstanceOf(Result.SentEach.class);
        assertThat(deleted.keys()).isEqualTo(10_000);

        configure(state, index++, "orders", 1_000);
        assertThat(send(state, index++, "mails", 1_000, 0, 10_000)).isInstanceOf(Result.SentEach.class);
        assertThat(send(state, index, 1_000, 7, 1))
                .as("an existing key expires with the shorter window")
                .isEqualTo(new Result.SentEach(List.of(Keys.MOST + 1L)));
    }

    /** Keys are untrusted input, and an attacker can search for keys whose hashes share a prefix. */
    @Test
    @Tag("slow")
    void marksThatBeginAlikeAreFoundAsFastAsOthers() {
        KeyTable table = new KeyTable(new KeyPlaces());
        assertTimeoutPreemptively(Duration.ofSeconds(20), () -> {
            for (int i = 0; i < 300_000; i++) {
                long low = i * 0x9E3779B97F4A7C15L;
                assertThat(table.find(new UUID(7, low))).isNegative();
                table.add(new UUID(7, low), i + 1, 0, 0);
            }
        });
    }

    @Test
    void keysWhoseWindowsAreOverAreForgottenAlsoWhenNoneComesAnyMore() {
        QueueState state = new QueueState();
        send(state, 1, 0, 0, 3_000);
        for (long index = 2; index < 5; index++) {
            send(state, index, 600_000, -1, 1);
        }
        assertThat(state.snapshot().length).as("snapshot size").isLessThan(10_000);
    }

    /**
     * @param from the number of the first key; -1 for no key
     */
    private static Result send(QueueState state, long index, long time, int from, int count) {
        return send(state, index, "orders", time, from, count);
    }

    private static Result send(QueueState state, long index, String queue, long time, int from, int count) {
        List<SendingCommand.Sending> all = new ArrayList<>(count);
        for (int i = from; i < from + count; i++) {
            String key = i < 0 ? null : "key " + i;
            all.add(new SendingCommand.Sending(new MessageBody(new byte[0], "text/plain", Map.of(), 0, key), -1, -1));
        }
        return apply(state, index, time, new SendingCommand.SendEach(queue, all));
    }

    private static void configure(QueueState state, long index, String queue, long window) {
        apply(state, index, 0, new Command.Configure(queue, Map.of(Setting.DEDUPLICATION_WINDOW, window)));
    }

    private static Result apply(QueueState state, long index, long time, Command command) {
        var batch = new CommandBatch(new UUID(1, 1), 1, index, List.of(command));
        return ((Outcome.Applied) state.apply(index, time, batch, Changes.NONE))
                .results()
                .get(0);
    }

    /**
     * Compares the table with a sorted map while it grows and shrinks by thousands of entries, with closely spaced
     * hashes.
     */
    @Test
    @Tag("campaign")
    void theTableIsASortedMap() {
        for (long seed = 0; seed < 10; seed++) {
            Random random = new Random(seed);
            KeyPlaces places = new KeyPlaces();
            KeyTable table = new KeyTable(places);
            TreeMap<UUID, long[]> plain = new TreeMap<>();
            for (int i = 0; i < 30_000; i++) {
                boolean grows = i / 5_000 % 2 == 0;
                UUID mark = new UUID(
                        new long[] {Long.MIN_VALUE, -1, 0, Long.MAX_VALUE}[random.nextInt(4)], random.nextInt(2_000));
                int place = table.find(mark);
                assertThat(place >= 0).as("seed %d: %s", seed, mark).isEqualTo(plain.containsKey(mark));
                if (place < 0 && grows) {
                    long[] values = {i + 1, random.nextLong(), random.nextInt(50) + i / 100};
                    table.add(mark, values[0], values[1], values[2]);
                    plain.put(mark, values);
                } else if (place >= 0 && !grows) {
                    assertThat(new long[] {
                                places.get(place, KeyPlaces.ID),
                                places.get(place, KeyPlaces.CONTENT),
                                places.get(place, KeyPlaces.TIME)
                            })
                            .isEqualTo(plain.remove(mark));
                    table.remove(place);
                } else if (!plain.isEmpty() && random.nextInt(9) == 0) {
                    UUID first = Collections.min(
                            plain.keySet(), // ties on time are broken by hash
                            Comparator.comparingLong((UUID each) -> plain.get(each)[2])
                                    .thenComparing(each -> each));
                    assertThat(table.first()).isEqualTo(table.find(first));
                    table.remove(table.first());
                    plain.remove(first);
                }
                assertThat(table.size()).isEqualTo(plain.size());
            }
            assertThat(written(table)).as("seed %d", seed).isEqualTo(written(plain));
        }
    }

    private static byte[] written(Keys keys) {
        WireWriter out = new WireWriter(100);
        keys.write(out, CommandCodec.LEVEL);
        return out.toByteArray();
    }

    private static byte[] written(KeyTable table) {
        WireWriter out = new WireWriter(100);
        table.write(out);
        return out.toByteArray();
    }

    private static byte[] written(TreeMap<UUID, long[]> plain) {
        WireWriter out = new WireWriter(100);
        out.putVarint(plain.size());
        plain.forEach((mark, values) -> {
            out.putUuid(mark);
            out.putVarint(values[0]);
            out.putLong(values[1]);
            out.putVarint(values[2]);
        });
        return out.toByteArray();
    }

    /** Returns the total size of the arrays that store the keys. */
    private static long arrayBytes(Keys keys) {
        long bytes = keys.places.pieces.stream()
                .mapToLong(piece -> 8L * piece.length)
                .sum();
        for (KeyTable table : keys.byQueue.values()) {
            for (SortedPlaces sorted : List.of(table.byMark, table.byTime)) {
                bytes += sorted.blocks.stream()
                        .mapToLong(block -> 4L * block.places.length)
                        .sum();
            }
        }
        return bytes;
    }
}
