package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.MergeBuckets;

/**
 * Counts the {@link BacklogBucket}s that all backlogs hold beyond their base allowance. From level 6 on they share a
 * limit, because each bucket takes about 70 bytes of heap and a thousand queues may have a byte limit.
 */
final class BucketBudget {
    /** The limit for all queues together, about 18 MB. */
    static final int MAX_BUCKETS = 4 * Backlog.MAX_EXACT_BUCKETS;

    static final int BUCKET_BYTES = 68;

    /** The part of the limit with which queues without a byte limit may keep large messages apart. */
    private static final int MAX_SPARE_BUCKETS = Backlog.MAX_EXACT_BUCKETS / 2;

    /** With many queues, the number of buckets from which each queue is limited to {@link #CROWDED_ALLOWANCE}. */
    private static final int CROWDED_BUCKETS = 2 * Backlog.MAX_EXACT_BUCKETS;

    private static final int CROWDED_ALLOWANCE = 32;

    /** Whether there are more queues than before level 8, whose base allowances would fill the heap. */
    boolean manyQueues;

    /** The buckets of all backlogs. */
    private long all;

    /** Those beyond {@link MergeBuckets#MIN_LIMIT} in each backlog. */
    private long mergeable;

    /** False before level 6. */
    private boolean shared;

    /** See {@link Rule#RECORDS_SIZES}. */
    private boolean recordsSizes;

    private long total;

    void setRules(Rules rules) {
        shared = rules.has(Rule.SHARES_BUCKET_BUDGET);
        recordsSizes = rules.has(Rule.RECORDS_SIZES);
    }

    boolean recordsSizes() {
        return recordsSizes;
    }

    /** Returns the number of buckets charged to the budget. */
    long total() {
        return total;
    }

    /** Returns the heap bytes that merging buckets can free at least. */
    long mergeableBytes() {
        return BUCKET_BYTES * mergeable;
    }

    /** Adjusts the counts after the number of buckets in a backlog has changed. */
    void adjust(int before, int after) {
        total += beyondAllowance(after) - beyondAllowance(before);
        all += after - before;
        mergeable += Math.max(0, after - MergeBuckets.MIN_LIMIT) - Math.max(0, before - MergeBuckets.MIN_LIMIT);
    }

    private static int beyondAllowance(int buckets) {
        return Math.max(0, buckets - Backlog.MAX_BUCKETS);
    }

    /**
     * Returns the bucket limit for a queue. One with a byte limit leaves half of the remainder to others, so earlier queues
     * are the most accurate, and none gets fewer buckets than a queue without a byte limit.
     *
     * @param buckets the number that it has now
     */
    int limitFor(int buckets, boolean hasByteLimit) {
        if (manyQueues && all > CROWDED_BUCKETS && buckets <= Backlog.MAX_BUCKETS) {
            return CROWDED_ALLOWANCE;
        } else if (!hasByteLimit) {
            return Backlog.MAX_BUCKETS;
        }
        long others = total - beyondAllowance(buckets);
        boolean plenty = !shared || (recordsSizes && others <= MAX_BUCKETS / 2 + MAX_SPARE_BUCKETS);
        long rest = plenty ? Backlog.MAX_EXACT_BUCKETS : (MAX_BUCKETS - others) / 2;
        int limit = (int) Math.max(Backlog.MAX_BUCKETS, Math.min(Backlog.MAX_EXACT_BUCKETS, rest));
        return limit - limit % Backlog.MAX_BUCKETS;
    }

    /**
     * Returns how many buckets a queue with the ordinary limit may add for its large messages. It leaves half of the remainder
     * to others.
     *
     * @param buckets the number that it has now
     */
    long spareFor(int buckets) {
        return recordsSizes ? Math.max(0, MAX_SPARE_BUCKETS - (total - beyondAllowance(buckets))) / 2 : 0;
    }
}
