package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.packed.Summary;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The log bytes of the messages of each tenant of one queue. They are derived from the messages, and not stored. */
final class TenantBytes {
    /** A row holds this minus the bytes, so that the minimum is the largest. */
    private static final long MAX_BYTES = 1L << 60;

    private static final Summary LARGEST = Summary.minimum(0, 1);

    private static final class Sums {
        private final PackedTable rows = PackedTable.withKey();
        private long total;

        long of(long tenant) {
            Row row = rows.find(tenant);
            return row == null ? 0 : MAX_BYTES - row.get(1);
        }

        void add(long tenant, long bytes) {
            if (bytes == 0) {
                return;
            }
            total += bytes;
            long sum = of(tenant) + bytes;
            if (sum == 0) {
                rows.remove(tenant);
            } else {
                rows.put(tenant, MAX_BYTES - sum);
            }
        }
    }

    private Sums live = new Sums();

    /** Dead letters are summed apart, because they outlast a purge. */
    private final Sums dead = new Sums();

    /** See {@link Tenants#update}. */
    void update(long tenant, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        live.add(tenant, logBytes(after, false) - logBytes(before, false));
        dead.add(tenant, logBytes(after, true) - logBytes(before, true));
    }

    private static long logBytes(@Nullable TrackedMessage message, boolean ifDead) {
        return message == null || message.state.isDead() != ifDead
                ? 0
                : BodyQueue.estimatedLogBytes(
                        1L + Long.signum(message.errorBody) + Long.signum(message.progressBody),
                        message.bytes + message.metadataBytes + message.errorBytes + message.progressBytes);
    }

    void purge() {
        live = new Sums();
    }

    long of(long tenant) {
        return live.of(tenant) + dead.of(tenant);
    }

    long total() {
        return live.total + dead.total;
    }

    /** Returns the tenant with the most bytes of dead letters, and the one with the most bytes of other messages. */
    Stream<Long> largest() {
        return Stream.of(live.rows, dead.rows)
                .filter(rows -> !rows.isEmpty())
                .map(rows -> Objects.requireNonNull(rows.firstMatch(LARGEST, rows.summarize(LARGEST), 0))
                        .get(0));
    }

    long heapBytes() {
        return live.rows.heapBytes() + dead.rows.heapBytes();
    }
}
