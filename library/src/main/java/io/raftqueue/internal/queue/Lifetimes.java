package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.Map;
import java.util.TreeMap;

/**
 * The expiry times of the messages in a range, according to the queue's TTL. Adjacent messages that expire at nearly
 * the same time share a bucket and expire with its last message, at most 1% of their TTL late. This keeps the number of
 * buckets small, however many messages are waiting.
 */
final class Lifetimes {
    private static final long SHARE = 100;

    private static final class Stretch {
        /** The end id, exclusive. */
        private long end;

        /** The exact expiry time of the first message. */
        private final long first;

        /** The expiry time of the last message, and so of the whole bucket. */
        private long last;

        Stretch(long end, long first, long last) {
            this.end = end;
            this.first = first;
            this.last = last;
        }
    }

    /** Keyed by first id. */
    private final TreeMap<Long, Stretch> stretches = new TreeMap<>();

    /** When the next bucket expires, or {@link Long#MAX_VALUE} for never. */
    private long nextDue = Long.MAX_VALUE;

    boolean isEmpty() {
        return stretches.isEmpty();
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
    void add(long id, long expires, long life, IdRuns apart) {
        Map.Entry<Long, Stretch> newest = stretches.lastEntry();
        Stretch before = newest == null ? null : newest.getValue();
        if (before != null
                && apart.passed(before.end) == id
                && expires >= before.last
                && expires - before.first <= life / SHARE) {
            boolean isNext = before.last == nextDue;
            before.end = id + 1;
            before.last = expires;
            if (isNext) {
                findNextDue();
            }
        } else {
            stretches.put(id, new Stretch(id + 1, expires, expires));
            nextDue = Math.min(nextDue, expires);
        }
    }

    private void findNextDue() {
        nextDue = Long.MAX_VALUE;
        for (Stretch stretch : stretches.values()) {
            nextDue = Math.min(nextDue, stretch.last);
        }
    }

    /** Returns the message's expiry time, or 0 for never. */
    long of(long id) {
        Map.Entry<Long, Stretch> stretch = stretches.floorEntry(id);
        return stretch == null || stretch.getValue().end <= id ? 0 : stretch.getValue().last;
    }

    /** Returns the first id of the first bucket that has expired by {@code time}, or {@link Long#MAX_VALUE}. */
    long firstOver(long time) {
        if (nextDue <= time) {
            for (Map.Entry<Long, Stretch> stretch : stretches.entrySet()) {
                if (stretch.getValue().last <= time) {
                    return stretch.getKey();
                }
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns the exclusive end of the bucket that contains this id. */
    long end(long id) {
        return stretches.floorEntry(id).getValue().end;
    }

    /** Removes the now empty bucket that starts at this id. */
    void forget(long id) {
        stretches.remove(id);
        findNextDue();
    }

    /** Removes the now empty buckets before this id. */
    void passed(long firstId) {
        while (!stretches.isEmpty() && stretches.firstEntry().getValue().end <= firstId) {
            forget(stretches.firstKey());
        }
    }

    /**
     * Writes a varint bucket count, then for each: varint distance from the previous one, length minus 1, first expiry
     * time, last expiry time minus the first.
     */
    void write(WireWriter out, long firstId) {
        out.putVarint(stretches.size());
        long previous = firstId;
        for (Map.Entry<Long, Stretch> each : stretches.entrySet()) {
            Stretch stretch = each.getValue();
            long from = Math.max(firstId, each.getKey());
            out.putVarint(from - previous);
            out.putVarint(stretch.end - from - 1);
            out.putVarint(stretch.first);
            out.putVarint(stretch.last - stretch.first);
            previous = stretch.end;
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
            stretches.put(
                    from,
                    new Stretch(end, first, first + in.getVarint(0, Long.MAX_VALUE - first, "time span of a bucket")));
            previous = end;
        }
        findNextDue();
    }
}
