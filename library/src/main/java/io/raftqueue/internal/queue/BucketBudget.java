package io.raftqueue.internal.queue;

/**
 * Counts the {@link BacklogBucket}s that all backlogs hold beyond their base allowance. From level 6 on they share a
 * limit, because each bucket takes about 60 bytes of heap and a thousand queues may have a byte limit.
 */
final class BucketBudget {
    /** The limit for all queues together, about 16 MB. */
    static final int MAX_BUCKETS = 4 * Backlog.MAX_EXACT_BUCKETS;

    /** False before level 6. */
    boolean shared;

    private long total;

    /** Returns the number of buckets charged to the budget. */
    long total() {
        return total;
    }

    /** Adjusts the count after a backlog has grown or shrunk. */
    void adjust(long delta) {
        total += delta;
    }

    /**
     * Returns the bucket limit for a queue with a byte limit. Each queue leaves half of the remainder to others, so
     * earlier queues are the most accurate, and none gets fewer buckets than a queue without a byte limit.
     *
     * @param charged the number of buckets currently charged to the queue
     */
    int limitFor(int charged) {
        long rest = shared ? (MAX_BUCKETS - (total - charged)) / 2 : Backlog.MAX_EXACT_BUCKETS;
        return (int) Math.max(Backlog.MAX_BUCKETS, Math.min(Backlog.MAX_EXACT_BUCKETS, rest));
    }
}
