package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.packed.Summary;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Setting;
import java.util.Objects;
import java.util.function.LongPredicate;

/**
 * The {@link TokenBucket} of each tenant of one queue. Only a bucket that is not full has a row, so a tenant that comes
 * and goes gains nothing, and an idle one costs nothing.
 */
final class TenantBuckets {
    private static final int TENANT = 0;
    private static final int CREDIT = 1;
    private static final int REFILLED_AT = 2;

    /** When an empty bucket has a token again; otherwise 0. */
    private static final int TOKEN_AT = 3;

    /** When a bucket with a token is full; otherwise 0. */
    private static final int FULL_AT = 4;

    /** The {@link #generation} in which the row was stored. */
    private static final int GENERATION = 5;

    private static final Summary NEXT_TOKEN = Summary.minimum(0, TOKEN_AT);
    private static final Summary NEXT_FULL = Summary.minimum(1, FULL_AT);

    private final PackedTable rows = PackedTable.withKey();
    private long messages;
    private long period = Setting.TENANT_RATE_PERIOD.initial();

    /** Increases with each change of the rate. Rows of an earlier one are stale: they count as full. Not replicated. */
    private long generation = 1;

    /** Stale rows are removed in steps, and none is left before this tenant. */
    private long staleFrom = Long.MAX_VALUE;

    /** @param changes false if the rows were read from a snapshot with these settings */
    void configure(Settings settings, boolean changes) {
        long newMessages = settings.get(Setting.TENANT_RATE_MESSAGES);
        long newPeriod = settings.get(Setting.TENANT_RATE_PERIOD);
        if (changes && !rows.isEmpty() && (messages != newMessages || period != newPeriod)) {
            generation++;
            staleFrom = 0;
        }
        messages = newMessages;
        period = newPeriod;
    }

    boolean isEmpty() {
        return rows.isEmpty();
    }

    boolean has(long tenant) {
        return rows.find(tenant) != null;
    }

    /** Whether the tenant waits for a token. Only {@link #processNextDue} ends that. */
    boolean isThrottled(long tenant) {
        Row row = rows.find(tenant);
        return row != null && row.get(TOKEN_AT) > 0;
    }

    /** Returns how many deliveries the rate allows this tenant now. */
    int tokens(long tenant, long time) {
        if (isThrottled(tenant)) {
            return 0;
        }
        return messages == 0 ? Integer.MAX_VALUE : bucket(tenant, time).tokens();
    }

    void consume(long tenant, int tokens, long time) {
        if (messages > 0) {
            TokenBucket bucket = bucket(tenant, time);
            bucket.consume(tokens);
            store(tenant, bucket, time);
        }
    }

    private TokenBucket bucket(long tenant, long time) {
        Row row = rows.find(tenant);
        var bucket = row == null || row.get(GENERATION) != generation
                ? new TokenBucket(messages, period, Long.MAX_VALUE, time)
                : new TokenBucket(messages, period, row.get(CREDIT), row.get(REFILLED_AT));
        bucket.refill(time);
        return bucket;
    }

    private void store(long tenant, TokenBucket bucket, long time) {
        if (bucket.fullAt() <= time) {
            rows.remove(tenant);
        } else if (bucket.tokens() == 0) {
            rows.put(tenant, bucket.credit(), time, bucket.nextDue(), 0, generation);
        } else {
            rows.put(tenant, bucket.credit(), time, 0, bucket.fullAt(), generation);
        }
    }

    /** Returns when the next throttled tenant has a token, or {@link Long#MAX_VALUE}. */
    long nextToken() {
        return rows.summarize(NEXT_TOKEN);
    }

    /** Returns when {@link #processNextDue} has something to do, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return staleFrom < Long.MAX_VALUE ? 0 : Math.min(nextToken(), rows.summarize(NEXT_FULL));
    }

    /** Refills, removes or passes one bucket, and returns its tenant, or -1 if there was none. Something must be due. */
    long processNextDue(long time) {
        if (staleFrom < Long.MAX_VALUE) {
            Row next = rows.ceiling(staleFrom);
            long tenant = next == null ? -1 : next.get(TENANT);
            if (next != null && next.get(GENERATION) != generation) {
                rows.remove(tenant);
            }
            staleFrom = next == null || rows.ceiling(tenant + 1) == null ? Long.MAX_VALUE : tenant + 1;
            return tenant;
        }
        Summary due = nextToken() <= time ? NEXT_TOKEN : NEXT_FULL;
        long tenant = Objects.requireNonNull(rows.firstMatch(due, rows.summarize(due), 0))
                .get(TENANT);
        store(tenant, bucket(tenant, time), time);
        return tenant;
    }

    long heapBytes() {
        return rows.heapBytes();
    }

    /**
     * Writes varints: {@link #staleFrom} plus 1, or 0; the count; then each row, with the distance of its tenant, and from
     * that tenant on a flag for a stale one.
     */
    void write(Image image) {
        long flaggedFrom = staleFrom;
        long current = generation;
        image.out().putVarint(staleFrom == Long.MAX_VALUE ? 0 : staleFrom + 1).putVarint(rows.size());
        image.add(rows, (frozen, out) -> {
            long previous = -1;
            for (Row row = frozen.first(); row != null; row = row.next()) {
                out.putVarint(row.get(TENANT) - previous);
                for (int column = CREDIT; column <= FULL_AT; column++) {
                    out.putVarint(row.get(column));
                }
                previous = row.get(TENANT);
                if (previous >= flaggedFrom) {
                    out.putFlag(row.get(GENERATION) != current);
                }
            }
        });
    }

    /** Call {@link #configure} first. */
    void read(WireReader in, LongPredicate isKnown) {
        long stale = in.getVarint(0, TenantNames.MAX_NUMBER + 2, "first stale rate limit");
        staleFrom = stale == 0 ? Long.MAX_VALUE : stale - 1;
        long tenant = -1;
        for (int left = in.getCount(stale == 0 ? 0 : 1, Integer.MAX_VALUE, 5, "number of rate limits");
                left > 0;
                left--) {
            tenant += in.getVarint(1, TenantNames.MAX_NUMBER, "distance of a tenant");
            long[] row = {tenant, 0, 0, 0, 0, 0};
            for (int column = CREDIT; column <= FULL_AT; column++) {
                row[column] = in.getVarint(0, Long.MAX_VALUE / 2, "rate limit of a tenant");
            }
            boolean isStale = tenant >= staleFrom && in.getFlag();
            row[GENERATION] = isStale ? generation - 1 : generation;
            boolean hasRate = messages > 0 || isStale;
            if (!isKnown.test(tenant) || !hasRate || (row[TOKEN_AT] == 0) == (row[FULL_AT] == 0)) {
                throw in.malformed("the rate limit of tenant " + tenant + " not allowed here");
            }
            rows.put(row);
        }
    }
}
