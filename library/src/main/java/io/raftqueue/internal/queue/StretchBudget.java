package io.raftqueue.internal.queue;

/**
 * Counts the {@link BacklogBucket}s that all backlogs hold beyond their base allowance. From level 6 on they share a
 * limit, because each bucket takes about 60 bytes of heap and a thousand queues may have a byte limit.
 */
final class StretchBudget {
    /** The limit for all queues together, about 16 MB. */
    static final int MOST = 4 * Backlog.MAX_EXACT_STRETCHES;

    /** False before level 6. */
    boolean shared;

    private long all;

    /** Returns the number of buckets charged to the budget. */
    long all() {
        return all;
    }

    /** Adjusts the count after a backlog has grown or shrunk. */
    void changed(long more) {
        all += more;
    }

    /**
     * Returns the bucket limit for a queue with a byte limit. Each queue leaves half of the remainder to others, so
     * earlier queues are the most accurate, and none gets fewer buckets than a queue without a byte limit.
     *
     * @param charged the number of buckets currently charged to the queue
     */
    int most(int own) {
        long rest = shared ? (MOST - (all - own)) / 2 : Backlog.MAX_EXACT_STRETCHES;
        return (int) Math.max(Backlog.MAX_STRETCHES, Math.min(Backlog.MAX_EXACT_STRETCHES, rest));
    }
}
