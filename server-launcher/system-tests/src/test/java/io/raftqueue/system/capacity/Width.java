package io.raftqueue.system.capacity;

/** What the {@link WorkCheck} widens tenfold. The value in a shape is the larger width. */
enum Width implements Dimension {
    WIDE_QUEUES(1_000),
    /** Each has a filter for its own share of the messages, so their number does not change the number of copies. */
    WIDE_SUBSCRIBERS(100),
    WIDE_TENANTS(4_000),
    WIDE_GROUPS(4_000),
    /** Idle HTTP workers with a name each, which get a few messages and then vanish. */
    WIDE_WORKERS(1_000);

    final int limit;

    Width(int limit) {
        this.limit = limit;
    }
}
