package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the sizes and send times of a queue's waiting messages in a few kilobytes, regardless of their number.
 * Uses only integer arithmetic, so that it is deterministic.
 *
 * <p>The backlog is divided into at most {@link #MAX_BUCKETS} buckets of adjacent messages. Each message has its own
 * {@link BacklogBucket} until there are too many; then adjacent buckets are merged as long as a pair holds at most
 * 1/{@link #BYTE_SHARE} of the waiting bytes. A queue with a byte limit may have up to {@link #MAX_EXACT_BUCKETS}
 * proportionally smaller buckets, as far as {@link BucketBudget} allows.
 *
 * <p>Totals over whole buckets are exact. Takes split only the first bucket, where each message counts as the bucket's
 * average. The error of {@link #bytes} is therefore less than one merged bucket: at most 1/{@link #BYTE_SHARE} of the
 * peak backlog in bytes, and hence of the byte limit. A message that is leased or deleted from the middle of a merged
 * bucket also counts as the average. A {@link TrackedMessage} leaves a hole: it keeps its position but is excluded from
 * the averages.
 *
 * <p>The first release merges buckets by message count alone. All members do the same until every member supports a
 * level above 1: if one rejected a send that another accepted, their states would diverge permanently.
 */
final class Backlog {
    static final int MAX_STRETCHES = 256;

    /**
     * The bucket limit for a queue with a byte limit. There a leased message needs its exact size, because others in
     * its bucket may be removed before it. Each bucket takes about 5 bytes in a snapshot.
     */
    static final int MAX_EXACT_STRETCHES = 65_536;

    static final int BYTE_SHARE = 64;

    /**
     * Limits merging by message count, so that small messages keep distinct send times. After a merge, any two adjacent
     * buckets exceed one of the shares, so fewer than 2 x (64 + 16) buckets remain and merges are infrequent.
     */
    private static final int MESSAGE_SHARE = 16;

    /** The bucket limit at level 1. */
    static final int MAX_COUNTED_STRETCHES = 128;

    private final StretchBudget budget;

    private ArrayDeque<Stretch> stretches = new ArrayDeque<>();

    /** The number of buckets charged to the budget. */
    private int counted;

    /** The number of messages per bucket at level 1; 0 at higher levels. */
    private long grain;

    private long messages;
    private long totalBytes;
    private long newestSentAt;

    /**
     * The last search, cached because many messages may be removed from the middle in order. Null after any other
     * change.
     */
    private @Nullable Search search;

    private static final class Search {
        private final Iterator<Stretch> rest;
        private Stretch found;

        /** The end position of the bucket found, exclusive. */
        private long end;

        Search(Iterable<Stretch> stretches) {
            rest = stretches.iterator();
            found = rest.next();
            end = found.count;
        }
    }

    Backlog(int level, StretchBudget budget) {
        this.budget = budget;
        grain = level == 1 ? 1 : 0;
    }

    long messages() {
        return messages;
    }

    long bytes() {
        return totalBytes;
    }

    /** Returns the send time of the oldest message, or 0 if the backlog is empty. */
    long oldestSentAt() {
        return stretches.isEmpty() ? 0 : stretches.getFirst().sentAt;
    }

    /**
     * @param hasByteLimit whether the queue has a byte limit
     */
    void add(long size, long sentAtMillis, boolean exactly) {
        search = null;
        if (grain > 0) {
            addCounted(size, sentAtMillis);
        } else {
            long finer = exactly ? budget.most(counted) / MAX_STRETCHES : 1;
            if (stretches.size() >= finer * MAX_STRETCHES) {
                join(totalBytes / (finer * BYTE_SHARE), messages / (finer * MESSAGE_SHARE));
            }
            stretches.add(new Stretch(1, size, sentAtMillis));
        }
        messages++;
        totalBytes += size;
        newestSentAt = sentAtMillis;
        count();
    }

    private void count() {
        int now = Math.max(0, stretches.size() - MAX_STRETCHES);
        budget.changed(now - counted);
        counted = now;
    }

    /** Releases the budget when the queue is deleted. */
    void drop() {
        budget.changed(-counted);
    }

    /** Appends a hole for a tracked message. Not used at level 1. */
    void addApart(long sentAtMillis, boolean exactly) {
        add(0, sentAtMillis, exactly);
        stretches.getLast().apart = 1;
    }

    /**
     * Returns how many messages from the head, up to {@code max}, are guaranteed to fit in {@code maxBytes}. Where only
     * totals are known, each message counts as the largest in its bucket. Not used at level 1.
     */
    long within(long max, long maxBytes) {
        long count = 0;
        long left = maxBytes;
        for (Stretch stretch : stretches) {
            if (!stretch.cut && stretch.apart == 0 && stretch.bytes <= left) {
                left -= stretch.bytes;
                count += stretch.count;
            } else {
                long fitting = stretch.within(left);
                count += fitting;
                left -= fitting * stretch.largest;
                if (fitting < stretch.count) {
                    break;
                }
            }
            if (count >= max) {
                break;
            }
        }
        return Math.min(count, max);
    }

    /** Removes {@code count} messages from the head. They must exist and have no holes between them. */
    void remove(long count) {
        remove(count, false);
    }

    /** Removes {@code count} holes from the head. */
    void removeApart(long count) {
        remove(count, true);
    }

    private void remove(long count, boolean ofThoseApart) {
        search = null;
        long left = count;
        messages -= count;
        while (left > 0) {
            Stretch head = stretches.removeFirst();
            long removed = Math.min(left, head.count);
            totalBytes -= head.bytes;
            if (removed < head.count) {
                Stretch next = stretches.peekFirst();
                head.removeHead(removed, ofThoseApart, next == null ? newestSentAt : next.sentAt);
                head.cut = grain == 0;
                totalBytes += head.bytes;
                stretches.addFirst(head);
            }
            left -= removed;
        }
        if (messages == 0) {
            stretches = new ArrayDeque<>(); // the old deque may have grown large
            grain = Math.min(grain, 1);
        }
        count();
    }

    /** Returns the send time of the first message in the bucket that contains the zero-based position. */
    long sentAt(long place) {
        return find(place).found.sentAt;
    }

    /** Finds the bucket that contains the position. */
    private Search find(long place) {
        Search from = search;
        if (from == null || place < from.end - from.found.count) {
            from = new Search(stretches);
            search = from;
        }
        while (from.end <= place) {
            from.found = from.rest.next();
            from.end += from.found.count;
        }
        return from;
    }

    /** Removes {@code count} messages and their bytes, starting at the zero-based position, and leaves holes. */
    void empty(long place, long count) {
        for (long from = place; from < place + count; ) {
            Search at = find(from);
            Stretch stretch = at.found;
            long here = Math.min(place + count, at.end) - from;
            totalBytes -= stretch.bytes;
            stretch.empty(here);
            totalBytes += stretch.bytes;
            from += here;
        }
    }

    /**
     * Switches to the rules of level 5. Merged buckets stay merged. Any of their messages may be as large as the whole
     * bucket, and those in the first bucket may have any size.
     */
    void secondLevel() {
        grain = 0;
        for (Stretch stretch : stretches) {
            stretch.largest = stretch.bytes;
        }
        Stretch head = stretches.peekFirst();
        if (head != null) {
            head.cut = true;
            head.largest = Long.MAX_VALUE;
        }
    }

    void write(WireWriter out) {
        out.putVarint(stretches.size());
        if (stretches.isEmpty()) {
            return;
        }
        out.putByte(grain > 0 ? Long.numberOfTrailingZeros(grain) : stretches.getFirst().cut ? 1 : 0);
        out.putSigned(newestSentAt);
        long previous = newestSentAt;
        for (Stretch stretch : stretches) {
            out.putVarint(stretch.count);
            out.putVarint(stretch.bytes);
            if (grain == 0 && stretch.sizesDiffer()) {
                out.putVarint(stretch.largest);
            }
            out.putSigned(stretch.sentAt - previous);
            previous = stretch.sentAt;
        }
    }

    static Backlog read(WireReader in, int level, StretchBudget budget) {
        Backlog backlog = new Backlog(level, budget);
        int most = level == 1 ? MAX_COUNTED_STRETCHES : MAX_EXACT_STRETCHES;
        int stretches = in.getCount(0, most, 3, "number of buckets");
        if (stretches == 0) {
            return backlog;
        }
        int form = in.getByte();
        if (form > (level == 1 ? 62 : 1)) {
            throw in.malformed(level == 1 ? "bucket size of 2^" + form : "invalid partial-bucket flag: " + form);
        }
        backlog.grain = level == 1 ? 1L << form : 0;
        backlog.newestSentAt = in.getSigned();
        long previous = backlog.newestSentAt;
        for (int i = 0; i < stretches; i++) {
            long count = in.getVarint(1, Long.MAX_VALUE - backlog.messages, "message count of a bucket");
            long size = in.getVarint(0, Long.MAX_VALUE - backlog.totalBytes, "bytes of a bucket");
            var stretch = new Stretch(count, size, 0);
            stretch.cut = i == 0 && level > 1 && form == 1;
            if (level > 1 && stretch.sizesDiffer()) {
                stretch.largest = in.getVarint(0, Long.MAX_VALUE, "largest message of a bucket");
            }
            previous += in.getSigned();
            stretch.sentAt = previous;
            backlog.stretches.add(stretch);
            backlog.messages += count;
            backlog.totalBytes += size;
        }
        backlog.count();
        return backlog;
    }

    /** Marks the positions of these ids as holes. */
    void readApart(IdRuns ids, LongUnaryOperator place) {
        if (ids.isEmpty()) {
            return;
        }
        Iterator<Stretch> all = stretches.iterator();
        Stretch stretch = all.next();
        long end = stretch.count;
        for (Map.Entry<Long, Long> run : ids.runs()) {
            long at = place.applyAsLong(run.getKey());
            long behind = place.applyAsLong(run.getValue());
            while (at < behind) {
                while (end <= at) {
                    stretch = all.next();
                    end += stretch.count;
                }
                long next = Math.min(behind, end);
                stretch.apart += next - at;
                at = next;
            }
        }
    }

    private void addCounted(long size, long sentAtMillis) {
        if (grain > 1 && stretches.size() < MAX_COUNTED_STRETCHES / 4) {
            grain >>= 1;
        }
        if (stretches.size() == MAX_COUNTED_STRETCHES && stretches.getLast().count >= grain) {
            do {
                grain <<= 1;
                join(Long.MAX_VALUE, grain);
            } while (stretches.size() > MAX_COUNTED_STRETCHES / 2);
        }
        Stretch last = stretches.peekLast();
        if (last != null && last.count < grain) {
            last.count++;
            last.bytes += size;
        } else {
            stretches.add(new Stretch(1, size, sentAtMillis));
        }
    }

    /**
     * Merges adjacent buckets that fit within both limits. A partially consumed bucket is never merged, so that its
     * error cannot grow.
     */
    private void join(long mostBytes, long mostMessages) {
        var joined = new ArrayDeque<Stretch>();
        for (Stretch next : stretches) {
            Stretch last = joined.peekLast();
            if (last != null
                    && !last.cut
                    && last.count + next.count <= mostMessages
                    && last.bytes + next.bytes <= mostBytes) {
                last.join(next);
            } else {
                joined.add(next);
            }
        }
        stretches = joined;
    }
}
