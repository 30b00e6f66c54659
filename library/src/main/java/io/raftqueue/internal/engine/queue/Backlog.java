package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the sizes and send times of a queue's waiting messages in a few kilobytes, regardless of their number.
 * Uses only integer arithmetic, so that it is deterministic.
 *
 * <p>The backlog is divided into at most {@link #MAX_BUCKETS} buckets of adjacent messages. Each message has its own
 * {@link BacklogBucket} until there are too many; then adjacent buckets are merged as long as a pair holds at most
 * 1/{@link #BYTE_SHARE} of the waiting bytes. A queue with a byte limit may have up to {@link #MAX_EXACT_BUCKETS}
 * proportionally smaller buckets, as far as {@link BucketBudget} allows. Among thousands of queues with a backlog it
 * allows fewer than {@link #MAX_BUCKETS}, and the errors below are proportionally larger. The same holds after a nearly full
 * heap has made the leader {@linkplain #mergeBelow(int) merge} them.
 *
 * <p>Totals over whole buckets are exact. Takes split only the first bucket, where each message counts as the bucket's
 * average. The error of {@link #bytes} is therefore less than one merged bucket: at most 1/{@link #BYTE_SHARE} of the
 * peak backlog in bytes, and hence of the byte limit. A message that is leased or deleted from the middle of a merged
 * bucket also counts as the average. A {@link TrackedMessage} leaves a hole: it keeps its position but is excluded from
 * the averages.
 *
 * <p>From level 9 on, up to a few thousand {@linkplain BacklogBucket#isLarge large} messages keep a bucket each, so that
 * they keep their sizes and do not count for their small neighbors.
 *
 * <p>The first release merges buckets by message count alone. All members do the same until every member supports a
 * level above 1: if one rejected a send that another accepted, their states would diverge permanently.
 */
final class Backlog {
    static final int MAX_BUCKETS = 256;

    /**
     * The bucket limit for a queue with a byte limit. There a leased message needs its exact size, because others in
     * its bucket may be removed before it. Each bucket takes about 5 bytes in a snapshot.
     */
    static final int MAX_EXACT_BUCKETS = 65_536;

    static final int BYTE_SHARE = 64;

    /**
     * Limits merging by message count, so that small messages keep distinct send times. After a merge, any two adjacent
     * buckets exceed one of the shares, so fewer than 2 x (64 + 16) buckets remain and merges are infrequent.
     */
    private static final int MESSAGE_SHARE = 16;

    /** Its own, one for the small messages behind it, and one so that merges stay infrequent. */
    private static final int BUCKETS_PER_LARGE = 3;

    /** The initial capacity of a deque. One that never had more buckets is not worth shrinking. */
    private static final int MIN_SHRUNK_BUCKETS = 16;

    /** The bucket limit at level 1. */
    static final int MAX_LEVEL_1_BUCKETS = 128;

    private final BucketBudget budget;

    private ArrayDeque<BacklogBucket> buckets = new ArrayDeque<>();

    /** The most buckets since the deque was last shrunk. It never shrinks by itself. Not part of the replicated state. */
    private int peakBuckets;

    /** The number of buckets that the budget knows of. */
    private int chargedBuckets;

    /** The number of messages per bucket at level 1; 0 at higher levels. */
    private long bucketSize;

    private long messages;
    private long totalBytes;
    private long metadataBytes;

    /** The number of buckets that are one large message; not maintained at level 1. */
    private long large;

    private long newestSentAt;

    /**
     * The last search, cached because many messages may be removed from the middle in order. Null after any other
     * change.
     */
    private @Nullable Search search;

    private static final class Search {
        private final Iterator<BacklogBucket> rest;
        private BacklogBucket found;

        /** The end position of the bucket found, exclusive. */
        private long end;

        Search(Iterable<BacklogBucket> buckets) {
            rest = buckets.iterator();
            found = rest.next();
            end = found.count;
        }
    }

    Backlog(int level, BucketBudget budget) {
        this.budget = budget;
        bucketSize = level == 1 ? 1 : 0;
    }

    long heapBytes() {
        return (long) BucketBudget.BUCKET_BYTES * buckets.size();
    }

    int buckets() {
        return buckets.size();
    }

    long messages() {
        return messages;
    }

    long bytes() {
        return totalBytes;
    }

    /** See {@link BodyQueue#metadataBytes}. */
    long metadataBytes() {
        return metadataBytes;
    }

    /** Returns the send time of the oldest message, or 0 if the backlog is empty. */
    long oldestSentAt() {
        return buckets.isEmpty() ? 0 : buckets.getFirst().sentAt;
    }

    /**
     * @param hasByteLimit whether the queue has a byte limit
     */
    void add(long size, int metadataSize, long sentAtMillis, boolean hasByteLimit) {
        search = null;
        if (bucketSize > 0) {
            addAtLevel1(size, sentAtMillis);
            totalBytes += size;
        } else {
            long limit = budget.limitFor(chargedBuckets, hasByteLimit);
            long spare = limit == MAX_BUCKETS ? budget.spareFor(chargedBuckets) : 0;
            if (buckets.size() >= limit + Math.min(spare, BUCKETS_PER_LARGE * large)) {
                mergeBelow(limit, BUCKETS_PER_LARGE * large <= spare);
            }
            var bucket = new BacklogBucket(1, size, sentAtMillis);
            bucket.metadataBytes = metadataSize;
            buckets.add(bucket);
            count(bucket, 1);
        }
        messages++;
        newestSentAt = sentAtMillis;
        updateBudget();
    }

    /** Merges buckets, those of large messages too, until at most {@code limit} remain. Not used at level 1. */
    void mergeBelow(int limit) {
        search = null;
        mergeBelow(limit, false);
        updateBudget();
    }

    private void mergeBelow(long limit, boolean keepsLarge) {
        merge(
                totalBytes / Math.max(2, limit * BYTE_SHARE / MAX_BUCKETS),
                messages / Math.max(1, limit * MESSAGE_SHARE / MAX_BUCKETS),
                keepsLarge);
    }

    /** Adds a bucket to the totals, or removes it. */
    private void count(BacklogBucket bucket, int sign) {
        totalBytes += sign * bucket.bytes;
        metadataBytes += sign * bucket.metadataBytes;
        large += bucket.isLarge() ? sign : 0;
    }

    private void countLarge() {
        large = buckets.stream().filter(BacklogBucket::isLarge).count();
    }

    private void updateBudget() {
        budget.adjust(chargedBuckets, buckets.size());
        chargedBuckets = buckets.size();
        peakBuckets = Math.max(peakBuckets, chargedBuckets);
    }

    /** Releases the budget when the queue is deleted. */
    void drop() {
        budget.adjust(chargedBuckets, 0);
    }

    /** Appends a hole for a tracked message. Not used at level 1. */
    void addHole(long sentAtMillis, boolean hasByteLimit) {
        add(0, 0, sentAtMillis, hasByteLimit);
        buckets.getLast().holes = 1;
    }

    /**
     * Returns how many messages from the head, up to {@code max}, are guaranteed to fit in {@code maxBytes}. Where only
     * totals are known, each message counts as the largest in its bucket. Not used at level 1.
     */
    long countFitting(long max, long maxBytes) {
        long count = 0;
        long remaining = maxBytes;
        for (BacklogBucket bucket : buckets) {
            if (!bucket.partial && bucket.holes == 0 && bucket.bytes <= remaining) {
                remaining -= bucket.bytes;
                count += bucket.count;
            } else {
                long fitting = bucket.countFitting(remaining);
                count += fitting;
                remaining -= fitting * bucket.maxMessageBytes;
                if (fitting < bucket.count) {
                    break;
                }
            }
            if (count >= max) {
                break;
            }
        }
        return Math.min(count, max);
    }

    /** Returns an upper bound on the bytes of the first {@code count} messages, consistent with {@link #countFitting}. */
    long maxBytesOfFirst(long count) {
        long bytes = 0;
        long remaining = count;
        for (BacklogBucket bucket : buckets) {
            if (remaining == 0) {
                break;
            }
            long messages = Math.min(remaining, bucket.count);
            boolean exact = messages == bucket.count && !bucket.partial && bucket.holes == 0;
            bytes += exact ? bucket.bytes : messages * bucket.maxMessageBytes;
            remaining -= messages;
        }
        return bytes;
    }

    /** Removes {@code count} messages from the head. They must exist and have no holes between them. */
    void remove(long count) {
        remove(count, false);
    }

    /** Removes {@code count} holes from the head. */
    void removeHoles(long count) {
        remove(count, true);
    }

    private void remove(long count, boolean areHoles) {
        search = null;
        long remaining = count;
        messages -= count;
        while (remaining > 0) {
            BacklogBucket head = buckets.removeFirst();
            long removed = Math.min(remaining, head.count);
            count(head, -1);
            if (removed < head.count) {
                BacklogBucket next = buckets.peekFirst();
                head.removeHead(removed, areHoles, next == null ? newestSentAt : next.sentAt);
                head.partial = bucketSize == 0;
                count(head, 1);
                buckets.addFirst(head);
            }
            remaining -= removed;
        }
        if (peakBuckets > MIN_SHRUNK_BUCKETS && buckets.size() < peakBuckets / 4) {
            buckets = new ArrayDeque<>(buckets); // the heap account knows only the number of buckets
            peakBuckets = 0;
        }
        if (messages == 0) {
            bucketSize = Math.min(bucketSize, 1);
        }
        updateBudget();
    }

    /** Returns the send time of the first message in the bucket that contains the zero-based position. */
    long sentAt(long position) {
        return find(position).found.sentAt;
    }

    /** Returns an upper bound on the size of the message at the position, or {@link TrackedMessage#UNKNOWN} before level 9. */
    long maxBytesAt(long position) {
        return budget.recordsSizes()
                ? Math.min(find(position).found.maxMessageBytes, CommandCodec.MAX_BATCH_BYTES)
                : TrackedMessage.UNKNOWN;
    }

    /** Finds the bucket that contains the position. */
    private Search find(long position) {
        Search from = search;
        if (from == null || position < from.end - from.found.count) {
            from = new Search(buckets);
            search = from;
        }
        while (from.end <= position) {
            from.found = from.rest.next();
            from.end += from.found.count;
        }
        return from;
    }

    /** Removes {@code count} messages and their bytes, starting at the zero-based position, and leaves holes. */
    void removeAt(long position, long count) {
        for (long from = position; from < position + count; ) {
            Search at = find(from);
            BacklogBucket bucket = at.found;
            long inBucket = Math.min(position + count, at.end) - from;
            count(bucket, -1);
            bucket.removeLeavingHoles(inBucket);
            count(bucket, 1);
            from += inBucket;
        }
    }

    /**
     * Switches to the rules of level 5. Merged buckets stay merged. Any of their messages may be as large as the whole
     * bucket, and those in the first bucket may have any size.
     */
    void upgradeToLevel5() {
        bucketSize = 0;
        for (BacklogBucket bucket : buckets) {
            bucket.maxMessageBytes = bucket.bytes;
        }
        BacklogBucket head = buckets.peekFirst();
        if (head != null) {
            head.partial = true;
            head.maxMessageBytes = Long.MAX_VALUE;
        }
        countLarge();
    }

    void write(WireWriter out) {
        out.putVarint(buckets.size());
        if (buckets.isEmpty()) {
            return;
        }
        out.putByte(bucketSize > 0 ? Long.numberOfTrailingZeros(bucketSize) : buckets.getFirst().partial ? 1 : 0);
        out.putSigned(newestSentAt);
        long previous = newestSentAt;
        for (BacklogBucket bucket : buckets) {
            out.putVarint(bucket.count);
            out.putVarint(bucket.bytes);
            if (bucketSize == 0 && bucket.sizesDiffer()) {
                out.putVarint(bucket.maxMessageBytes);
            }
            out.putSigned(bucket.sentAt - previous);
            previous = bucket.sentAt;
        }
    }

    static Backlog read(WireReader in, int level, BucketBudget budget) {
        Backlog backlog = new Backlog(level, budget);
        int maxBuckets = level == 1 ? MAX_LEVEL_1_BUCKETS : MAX_EXACT_BUCKETS;
        int buckets = in.getCount(0, maxBuckets, 3, "number of buckets");
        if (buckets == 0) {
            return backlog;
        }
        int form = in.getByte();
        if (form > (level == 1 ? 62 : 1)) {
            throw in.malformed(level == 1 ? "bucket size of 2^" + form : "invalid partial-bucket flag: " + form);
        }
        backlog.bucketSize = level == 1 ? 1L << form : 0;
        backlog.newestSentAt = in.getSigned();
        long previous = backlog.newestSentAt;
        for (int i = 0; i < buckets; i++) {
            long count = in.getVarint(1, Long.MAX_VALUE - backlog.messages, "message count of a bucket");
            long size = in.getVarint(0, Long.MAX_VALUE - backlog.totalBytes, "bytes of a bucket");
            var bucket = new BacklogBucket(count, size, 0);
            bucket.partial = i == 0 && level > 1 && form == 1;
            if (level > 1 && bucket.sizesDiffer()) {
                bucket.maxMessageBytes = in.getNumber("largest message of a bucket");
            }
            previous += in.getSigned();
            bucket.sentAt = previous;
            backlog.buckets.add(bucket);
            backlog.messages += count;
            backlog.count(bucket, 1);
        }
        backlog.updateBudget();
        return backlog;
    }

    /** Writes a flag; if it is set, a varint with the metadata bytes of each bucket follows. */
    void writeMetadataBytes(WireWriter out) {
        out.putFlag(metadataBytes > 0);
        if (metadataBytes > 0) {
            buckets.forEach(bucket -> out.putVarint(bucket.metadataBytes));
        }
    }

    void readMetadataBytes(WireReader in) {
        if (in.getFlag()) {
            for (BacklogBucket bucket : buckets) {
                bucket.metadataBytes = in.getVarint(0, Long.MAX_VALUE - totalBytes - metadataBytes, "metadata bytes");
                metadataBytes += bucket.metadataBytes;
            }
            if (metadataBytes == 0) {
                throw in.malformed("metadata of no bytes");
            }
            countLarge();
        }
    }

    /** Marks the positions of these ids as holes. */
    void markHoles(IdRuns ids, LongUnaryOperator position) {
        ids.forEach((from, to) -> {
            long end = position.applyAsLong(to);
            for (long at = position.applyAsLong(from); at < end; ) {
                Search bucket = find(at);
                long next = Math.min(end, bucket.end);
                bucket.found.holes += next - at;
                at = next;
            }
        });
    }

    private void addAtLevel1(long size, long sentAtMillis) {
        if (bucketSize > 1 && buckets.size() < MAX_LEVEL_1_BUCKETS / 4) {
            bucketSize >>= 1;
        }
        if (buckets.size() == MAX_LEVEL_1_BUCKETS && buckets.getLast().count >= bucketSize) {
            do {
                bucketSize <<= 1;
                merge(Long.MAX_VALUE, bucketSize, false);
            } while (buckets.size() > MAX_LEVEL_1_BUCKETS / 2);
        }
        BacklogBucket last = buckets.peekLast();
        if (last != null && last.count < bucketSize) {
            last.count++;
            last.bytes += size;
        } else {
            buckets.add(new BacklogBucket(1, size, sentAtMillis));
        }
    }

    /**
     * Merges adjacent buckets that fit within both limits. A partially consumed bucket is never merged, so that its
     * error cannot grow.
     */
    private void merge(long maxBytes, long maxMessages, boolean keepsLarge) {
        var merged = new ArrayDeque<BacklogBucket>();
        for (BacklogBucket next : buckets) {
            BacklogBucket last = merged.peekLast();
            if (last != null
                    && !last.partial
                    && !(keepsLarge && (last.isLarge() || next.isLarge()))
                    && last.count + next.count <= maxMessages
                    && last.bytes + next.bytes <= maxBytes) {
                last.merge(next);
            } else {
                merged.add(next);
            }
        }
        buckets = merged;
        countLarge();
    }
}
