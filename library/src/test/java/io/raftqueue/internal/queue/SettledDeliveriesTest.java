package io.raftqueue.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.raftqueue.internal.queue.DeliveryCommand.Delivery;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Acks can be retried for 20 minutes, at a thousand per second and more, in bounded memory. */
class SettledDeliveriesTest {
    private static final long MEMORY = 64 << 20;
    private static final long TWENTY_MINUTES = 1_200_000;

    private static final LongSupplier ALLOCATED =
            ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())::getCurrentThreadAllocatedBytes;

    private SettledDeliveries settled = new SettledDeliveries();
    private long index;
    private long time;

    /** One delivery and its outcome. */
    private static final class Told {
        final Tracked message;
        final long queue;
        final long entry;
        long acknowledgedAt = -1;

        Told(Tracked message, long queue, long entry) {
            this.message = message;
            this.queue = queue;
            this.entry = entry;
        }
    }

    /** Some messages are leased for hours, some repeatedly, and hours may pass between two entries. */
    @Test
    @Tag("slow")
    void anAckCanBeRepeatedForTwentyMinutesAndWhatWasNoneNeverCountsAsOne() {
        for (long seed = 0; seed < 24; seed++) {
            settled = new SettledDeliveries();
            Random random = new Random(seed);
            List<Told> out = new ArrayList<>();
            List<Told> over = new ArrayList<>();
            Set<Long> gone = new HashSet<>();
            int pause = random.nextInt(2) == 0 ? 20_000 : 400_000;
            for (int id = 1; id <= 1_500; id++) {
                pass(random.nextInt(30) == 0 ? random.nextInt(5_000_000) : random.nextInt(pause));
                long queue = 1 + random.nextInt(2);
                out.add(leased(new Tracked(id, queue, id, 1, 0), queue));
                while (out.size() > 1 && random.nextInt(out.size()) > 3) {
                    Told last = out.remove(random.nextInt(4) == 0 ? random.nextInt(out.size()) : out.size() - 1);
                    over.add(last);
                    int what = random.nextInt(6);
                    if (what == 0) {
                        pass(1);
                        last.message.again = true;
                        out.add(leased(last.message, last.queue));
                    } else {
                        gone.add(last.message.id);
                        settled.left(last.queue, last.message, what > 1);
                        last.acknowledgedAt = what > 1 ? time : -1;
                    }
                }
                int from = id % 10 == 0
                        ? 0
                        : Math.max(0, over.size() - 50); // checking all of them every time would be slow
                check(over.subList(from, over.size()), gone, "seed %d, message %d".formatted(seed, id));
                if (id % 100 == 0) {
                    settled = read(written());
                }
            }
        }
    }

    private Told leased(Tracked message, long queue) {
        message.entry = index;
        return new Told(message, queue, index);
    }

    private void check(List<Told> over, Set<Long> gone, String when) {
        for (Told each : over) {
            boolean ended = gone.contains(each.message.id) && settled.ended(each.queue, each.message.id, each.entry);
            boolean acknowledged = each.acknowledgedAt >= 0;
            if (ended != acknowledged && (!acknowledged || time - each.acknowledgedAt <= TWENTY_MINUTES)) {
                fail("%s: %s ack of %d", when, acknowledged ? "the" : "no", each.message.id);
            }
        }
    }

    /**
     * @param sends the number of sends with each ack
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Tag("campaign")
    void aThousandASecondAreKnownForTwentyMinutes(int sends) {
        long most = 0;
        long id = 0;
        for (int second = 0; second < 1_500; second++) {
            pass(1_000);
            for (int i = 0; i < 1_000; i++) {
                long before = ALLOCATED.getAsLong();
                leaveAgain(++id, LongStream.range(id, id + sends).boxed().toList());
                most = Math.max(most, ALLOCATED.getAsLong() - before);
            }
            long oldest = Math.max(1, id - 1_200_000 + 1);
            assertThat(settled.ended(1, oldest, entry(oldest)))
                    .as("in second %d", second)
                    .isTrue();
            assertThat(settled.ended(1, oldest, entry(oldest) - 1)).isFalse();
        }
        assertThat(most)
                .as("peak allocation per ack: copying megabytes would stall all other commands")
                .isLessThan(200_000);
        assertThat(arrayBytes()).isBetween(1L << 20, MEMORY);
        byte[] written = written();
        assertThat(written.length).isLessThan(20 << 20);
        settled = read(written);
        assertThat(Arrays.equals(written(), written))
                .as("the snapshot round-trips")
                .isTrue();
        assertThat(settled.ended(1, id, entry(id))).isTrue();
        assertThat(settled.sent(1, new Delivery(id, entry(id))) == null).isEqualTo(sends == 0);

        pass(TWENTY_MINUTES + 120_000);
        int full = settled.size();
        pass(1_000);
        assertThat(full - settled.size()).as("records evicted by one entry").isBetween(1, 5_000);
        for (int entry = 0; entry < 3_000; entry++) {
            pass(1_000);
        }
        assertThat(settled.size()).isZero();
        assertThat(arrayBytes()).as("after all records are evicted").isLessThan(100_000);
    }

    private static long entry(long id) {
        return 2 * id;
    }

    private void leaveAgain(long id, List<Long> sent) {
        Tracked message = new Tracked(id, 1, id, 1, 0);
        message.entry = entry(id);
        message.again = true;
        if (!sent.isEmpty()) {
            settled.acknowledged(1, new Delivery(id, message.entry), new SettledDeliveries.Sent(7, sent));
        }
        settled.left(1, message, true);
    }

    @Test
    @Tag("slow")
    void whenThereAreTooManyTheOldestAreForgottenFirst() {
        List<Long> sent = LongStream.rangeClosed(1, 100).boxed().toList();
        int many = 100_000;
        for (int id = 1; id <= many; id++) {
            leaveAgain(id, sent);
        }
        assertThat(arrayBytes()).isBetween(MEMORY / 2, MEMORY);
        int first = 1;
        while (settled.sent(1, new Delivery(first, entry(first))) == null) {
            assertThat(settled.ended(1, first, entry(first))).isFalse();
            first++;
        }
        assertThat(many - first).isEqualTo(SettledRecords.ROOM / 104 - 1);
        for (int id = first; id <= many; id++) {
            assertThat(Objects.requireNonNull(settled.sent(1, new Delivery(id, entry(id))))
                            .ids())
                    .isEqualTo(sent);
        }
        assertThat(settled.ended(2, 1, 1)).as("in another queue").isTrue();
    }

    /**
     * A purge settles a million consecutive messages in one command, and a level upgrade converts as many, while all
     * other commands wait.
     */
    @Test
    @Tag("slow")
    void neighboursAreFoundWithoutASearchForEachOne() {
        int many = 100_000;
        long[] compared = {0};
        SortedPlaces sorted = new SortedPlaces((place, other) -> {
            compared[0]++;
            return Integer.compare(place, other);
        });
        for (int first : new int[] {0, 2 * many, many}) { // the last range is inserted between the other two
            for (int place = first; place < first + many; place++) {
                assertThat(sorted.find(place)).isEqualTo(-1);
                sorted.add(place);
            }
        }
        int[] next = {0};
        sorted.forEach(place -> assertThat(place).isEqualTo(next[0]++));
        assertThat(next[0]).isEqualTo(3 * many);
        for (int first : new int[] {many, 0, 2 * many}) {
            for (int place = first; place < first + many; place++) {
                sorted.remove(place);
            }
        }
        assertThat(sorted.isEmpty()).isTrue();
        assertThat(compared[0] / (6 * many)).as("comparisons per operation").isLessThan(5);
    }

    private void pass(long millis) {
        time += millis;
        index++;
        if (time >= settled.nextDue()) {
            settled.pass(index, time, Rules.Limits.USUAL.settledLeaving());
        }
    }

    private byte[] written() {
        WireWriter out = new WireWriter(100);
        settled.write(out);
        return out.toByteArray();
    }

    private static SettledDeliveries read(byte[] written) {
        WireReader in = new WireReader("settled deliveries", written);
        SettledDeliveries read = SettledDeliveries.read(in);
        in.end();
        return read;
    }

    /** Returns the total size of the arrays that store the records. */
    private long arrayBytes() {
        long bytes = 8L * settled.records.pieces.length;
        for (long[] piece : settled.records.pieces) {
            bytes += piece == null ? 0 : 8L * piece.length;
        }
        for (SortedPlaces.Block block : settled.records.byMessage.blocks) {
            bytes += 4L * block.places.length;
        }
        return bytes;
    }
}
