package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/**
 * The expiry times of the messages in a range, according to the queue's TTL. Adjacent messages that expire at nearly
 * the same time share a bucket and expire with its last message, at most 1% of their TTL late. This keeps the number of
 * buckets small, however many messages are waiting.
 */
final class ExpiryIndex {
    private static final long TTL_PRECISION = 100;
    private static final int BUCKET_BYTES = 104;

    private static final class ExpiryBucket {
        /** The end id, exclusive. */
        private long end;

        /** The exact expiry time of the first message. */
        private final long first;

        /** The expiry time of the last message, and so of the whole bucket. */
        private long last;

        ExpiryBucket(long end, long first, long last) {
            this.end = end;
            this.first = first;
            this.last = last;
        }
    }

    /** Keyed by first id. */
    private final TreeMap<Long, ExpiryBucket> buckets = new TreeMap<>();

    /** When the next bucket expires, or {@link Long#MAX_VALUE} for never. */
    private long nextDue = Long.MAX_VALUE;

    boolean isEmpty() {
        return buckets.isEmpty();
    }

    long heapBytes() {
        return (long) BUCKET_BYTES * buckets.size();
    }

    long nextDue() {
        return nextDue;
    }

    /**
     * Appends a message, which must have the highest id so far.
     *
     * @param ttl its time to live
     * @param holes ids that belong to no bucket but do not split one
     */
    void add(long id, long expires, long ttl, IdRuns holes) {
        Map.Entry<Long, ExpiryBucket> newest = buckets.lastEntry();
        ExpiryBucket before = newest == null ? null : newest.getValue();
        if (before != null
                && holes.nextAbsent(before.end) == id
                && expires >= before.last
                && expires - before.first <= ttl / TTL_PRECISION) {
            boolean isNext = before.last == nextDue;
            before.end = id + 1;
            before.last = expires;
            if (isNext) {
                findNextDue();
            }
        } else {
            buckets.put(id, new ExpiryBucket(id + 1, expires, expires));
            nextDue = Math.min(nextDue, expires);
        }
    }

    /**
     * Changes the expiry times of the ids from {@code from} to below {@code to}.
     *
     * @param firstId the first id of the range, which is at most {@code from}
     * @param change must keep the order of times; 0 means never
     */
    void change(long firstId, long from, long to, LongUnaryOperator change) {
        splitAt(from, firstId);
        splitAt(to, firstId);
        for (long key : List.copyOf(buckets.headMap(to).keySet())) {
            ExpiryBucket bucket = Objects.requireNonNull(buckets.get(key));
            if (bucket.end > from) {
                long last = change.applyAsLong(bucket.last);
                if (last == 0) {
                    buckets.remove(key);
                } else {
                    buckets.put(key, new ExpiryBucket(bucket.end, change.applyAsLong(bucket.first), last));
                }
            }
        }
        findNextDue();
    }

    private void splitAt(long id, long firstId) {
        Map.Entry<Long, ExpiryBucket> lower = buckets.lowerEntry(id);
        if (id > firstId && lower != null && lower.getValue().end > id) {
            ExpiryBucket bucket = lower.getValue();
            buckets.put(id, new ExpiryBucket(bucket.end, bucket.first, bucket.last));
            bucket.end = id;
        }
    }

    private void findNextDue() {
        nextDue = Long.MAX_VALUE;
        for (ExpiryBucket bucket : buckets.values()) {
            nextDue = Math.min(nextDue, bucket.last);
        }
    }

    /** Returns the message's expiry time, or 0 for never. */
    long expiresAt(long id) {
        Map.Entry<Long, ExpiryBucket> bucket = buckets.floorEntry(id);
        return bucket == null || bucket.getValue().end <= id ? 0 : bucket.getValue().last;
    }

    /** Returns the first id of the first bucket that has expired by {@code time}, or {@link Long#MAX_VALUE}. */
    long firstExpired(long time) {
        if (nextDue <= time) {
            for (Map.Entry<Long, ExpiryBucket> bucket : buckets.entrySet()) {
                if (bucket.getValue().last <= time) {
                    return bucket.getKey();
                }
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns the exclusive end of the bucket that contains this id. */
    long end(long id) {
        return buckets.floorEntry(id).getValue().end;
    }

    /** Removes the now empty bucket that starts at this id. */
    void remove(long id) {
        buckets.remove(id);
        findNextDue();
    }

    /** Removes the now empty buckets before this id. */
    void removeBefore(long firstId) {
        while (!buckets.isEmpty() && buckets.firstEntry().getValue().end <= firstId) {
            remove(buckets.firstKey());
        }
    }

    /**
     * Writes a varint bucket count, then for each: varint distance from the previous one, length minus 1, first expiry
     * time, last expiry time minus the first.
     */
    void write(WireWriter out, long firstId) {
        out.putVarint(buckets.size());
        long previous = firstId;
        for (Map.Entry<Long, ExpiryBucket> entry : buckets.entrySet()) {
            ExpiryBucket bucket = entry.getValue();
            long from = Math.max(firstId, entry.getKey());
            out.putVarint(from - previous);
            out.putVarint(bucket.end - from - 1);
            out.putVarint(bucket.first);
            out.putVarint(bucket.last - bucket.first);
            previous = bucket.end;
        }
    }

    void read(WireReader in, long firstId, long nextId) {
        int count = in.getCount(1, Integer.MAX_VALUE, 4, "number of expiry buckets");
        long previous = firstId;
        for (int i = 0; i < count; i++) {
            long from = previous + in.getVarint(0, Math.max(0, nextId - 1 - previous), "distance of an expiry bucket");
            long end = from + 1 + in.getVarint(0, Math.max(0, nextId - 1 - from), "length of an expiry bucket");
            if (end > nextId) {
                throw in.malformed("an expiry bucket beyond the last message");
            }
            long first = in.getVarint(1, Long.MAX_VALUE, "expiry time of a bucket");
            buckets.put(
                    from,
                    new ExpiryBucket(
                            end, first, first + in.getVarint(0, Long.MAX_VALUE - first, "time span of a bucket")));
            previous = end;
        }
        findNextDue();
    }
}
