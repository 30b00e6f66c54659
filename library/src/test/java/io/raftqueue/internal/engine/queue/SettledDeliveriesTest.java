package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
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
@Tag("deterministic")
class SettledDeliveriesTest {
    private static final long MEMORY = 64 << 20;
    private static final long TWENTY_MINUTES = 1_200_000;

    private static final LongSupplier ALLOCATED =
            ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())::getCurrentThreadAllocatedBytes;

    private SettledDeliveries settled = new SettledDeliveries();
    private long index;
    private long time;

    /** One delivery and its outcome. */
    private static final class DeliveryOutcome {
        final TrackedMessage message;
        final long queue;
        final long entry;
        long acknowledgedAt = -1;

        DeliveryOutcome(TrackedMessage message, long queue, long entry) {
            this.message = message;
            this.queue = queue;
            this.entry = entry;
        }
    }

    /** Some messages are leased for hours, some repeatedly, and hours may pass between two entries. */
    @Test
    @Tag("slow")
    void ackIsIdempotentForTwentyMinutesAndStaleAcksNeverSucceed() {
        for (long seed = 0; seed < 24; seed++) {
            settled = new SettledDeliveries();
            Random random = new Random(seed);
            List<DeliveryOutcome> out = new ArrayList<>();
            List<DeliveryOutcome> finished = new ArrayList<>();
            Set<Long> removed = new HashSet<>();
            int pause = random.nextInt(2) == 0 ? 20_000 : 400_000;
            for (int id = 1; id <= 1_500; id++) {
                advance(random.nextInt(30) == 0 ? random.nextInt(5_000_000) : random.nextInt(pause));
                long queue = 1L + random.nextInt(2);
                out.add(leased(new TrackedMessage(id, queue, id, 1, 0), queue));
                while (out.size() > 1 && random.nextInt(out.size()) > 3) {
                    DeliveryOutcome last =
                            out.remove(random.nextInt(4) == 0 ? random.nextInt(out.size()) : out.size() - 1);
                    finished.add(last);
                    int action = random.nextInt(6);
                    if (action == 0) {
                        advance(1);
                        last.message.redelivered = true;
                        out.add(leased(last.message, last.queue));
                    } else {
                        removed.add(last.message.id);
                        settled.onRemoved(last.queue, last.message, action > 1);
                        last.acknowledgedAt = action > 1 ? time : -1;
                    }
                }
                int from = id % 10 == 0
                        ? 0
                        : Math.max(0, finished.size() - 50); // checking all of them every time would be slow
                check(finished.subList(from, finished.size()), removed, "seed %d, message %d".formatted(seed, id));
                if (id % 100 == 0) {
                    settled = read(serialized());
                }
            }
        }
    }

    private DeliveryOutcome leased(TrackedMessage message, long queue) {
        message.entry = index;
        return new DeliveryOutcome(message, queue, index);
    }

    private void check(List<DeliveryOutcome> finished, Set<Long> removed, String when) {
        for (DeliveryOutcome outcome : finished) {
            boolean ended = removed.contains(outcome.message.id)
                    && settled.wasAckedBy(outcome.queue, outcome.message.id, outcome.entry);
            boolean acknowledged = outcome.acknowledgedAt >= 0;
            if (ended != acknowledged && (!acknowledged || time - outcome.acknowledgedAt <= TWENTY_MINUTES)) {
                fail("%s: %s ack of %d", when, acknowledged ? "the" : "no", outcome.message.id);
            }
        }
    }

    /**
     * @param sends the number of sends with each ack
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Tag("campaign")
    void aThousandAcksPerSecondAreRetainedForTwentyMinutes(int sends) {
        long maxAllocated = 0;
        long id = 0;
        for (int second = 0; second < 1_500; second++) {
            advance(1_000);
            for (int i = 0; i < 1_000; i++) {
                long before = ALLOCATED.getAsLong();
                ackRedelivery(++id, LongStream.range(id, id + sends).boxed().toList());
                maxAllocated = Math.max(maxAllocated, ALLOCATED.getAsLong() - before);
            }
            long oldest = Math.max(1, id - 1_200_000 + 1);
            assertThat(settled.wasAckedBy(1, oldest, entry(oldest)))
                    .as("in second %d", second)
                    .isTrue();
            assertThat(settled.wasAckedBy(1, oldest, entry(oldest) - 1)).isFalse();
        }
        assertThat(maxAllocated)
                .as("peak allocation per ack: copying megabytes would stall all other commands")
                .isLessThan(200_000);
        assertThat(settled.heapBytes()).isBetween(1L << 20, MEMORY);
        byte[] serialized = serialized();
        assertThat(serialized.length).isLessThan(20 << 20);
        settled = read(serialized);
        assertThat(Arrays.equals(serialized(), serialized))
                .as("the snapshot round-trips")
                .isTrue();
        assertThat(settled.wasAckedBy(1, id, entry(id))).isTrue();
        assertThat(settled.sent(1, new Delivery(id, entry(id))) == null).isEqualTo(sends == 0);

        advance(TWENTY_MINUTES + 120_000);
        long full = settled.records.start();
        advance(1_000);
        assertThat(settled.records.start() - full)
                .as("numbers evicted by one entry")
                .isBetween(3L, 15_000L);
        for (int entry = 0; entry < 3_000; entry++) {
            advance(1_000);
        }
        assertThat(settled.records.start()).isEqualTo(settled.records.end());
        assertThat(settled.heapBytes()).as("after all records are evicted").isLessThan(100_000);
    }

    private static long entry(long id) {
        return 2 * id;
    }

    private void ackRedelivery(long id, List<Long> sent) {
        TrackedMessage message = new TrackedMessage(id, 1, id, 1, 0);
        message.entry = entry(id);
        message.redelivered = true;
        if (!sent.isEmpty()) {
            settled.recordAckWithSends(1, new Delivery(id, message.entry), new SettledDeliveries.Sent(7, sent));
        }
        settled.onRemoved(1, message, true);
    }

    @Test
    @Tag("slow")
    void oldestRecordsAreEvictedAtCapacity() {
        List<Long> sent = LongStream.rangeClosed(1, 100).boxed().toList();
        int many = 100_000;
        for (int id = 1; id <= many; id++) {
            ackRedelivery(id, sent);
        }
        assertThat(settled.heapBytes()).isBetween(MEMORY / 4, MEMORY);
        int first = 1;
        while (settled.sent(1, new Delivery(first, entry(first))) == null) {
            assertThat(settled.wasAckedBy(1, first, entry(first))).isFalse();
            first++;
        }
        assertThat(many - first).isEqualTo(SettledRecords.CAPACITY / 104 - 1);
        for (int id = first; id <= many; id++) {
            assertThat(Objects.requireNonNull(settled.sent(1, new Delivery(id, entry(id))))
                            .ids())
                    .isEqualTo(sent);
        }
        assertThat(settled.wasAckedBy(2, 1, 1)).as("in another queue").isTrue();
    }

    private void advance(long millis) {
        time += millis;
        index++;
        if (time >= settled.nextDue()) {
            settled.evictExpired(index, time, Rules.Limits.DEFAULT.maxSettledEvictions());
        }
    }

    private byte[] serialized() {
        return Images.bytesOf(settled::write);
    }

    private static SettledDeliveries read(byte[] serialized) {
        WireReader in = new WireReader("settled deliveries", serialized);
        SettledDeliveries read = SettledDeliveries.read(in);
        in.end();
        return read;
    }
}
