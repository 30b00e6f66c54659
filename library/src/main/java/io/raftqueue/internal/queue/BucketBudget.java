package io.raftqueue.internal.queue;

/**
 * Counts the {@link BacklogBucket}s that all backlogs hold beyond their base allowance. From level 6 on they share a
 * limit, because each bucket takes about 60 bytes of heap and a thousand queues may have a byte limit.
 */
final class BucketBudget {
    /** The limit for all queues together, about 16 MB. */
    static final int MAX_BUCKETS = 4 * Backlog.MAX_EXACT_BUCKETS;

    static final int BUCKET_BYTES = 60;

    /** With many queues, the number of buckets from which each queue is limited to {@link #CROWDED_ALLOWANCE}. */
    private static final int CROWDED_BUCKETS = 2 * Backlog.MAX_EXACT_BUCKETS;

    private static final int CROWDED_ALLOWANCE = 32;

    /** Whether there are more queues than before level 8, whose base allowances would fill the heap. */
    boolean manyQueues;

    /** The buckets of all backlogs. */
    private long all;

    /** False before level 6. */
    boolean shared;

    private long total;

    /** Returns the number of buckets charged to the budget. */
    long total() {
        return total;
    }

    /** Adjusts the counts after the number of buckets in a backlog has changed. */
    void adjust(int before, int after) {
        total += beyondAllowance(after) - beyondAllowance(before);
        all += after - before;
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
        long rest = shared ? (MAX_BUCKETS - (total - beyondAllowance(buckets))) / 2 : Backlog.MAX_EXACT_BUCKETS;
        int limit = (int) Math.max(Backlog.MAX_BUCKETS, Math.min(Backlog.MAX_EXACT_BUCKETS, rest));
        return limit - limit % Backlog.MAX_BUCKETS;
    }
}
