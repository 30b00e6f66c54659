package io.raftqueue.system.capacity;

/** The sizes and counts of a workload, each with its documented limit, or else the largest value that the manual mentions. */
enum Size implements Dimension {
    /** Topics and subscribers count too. The test needs the rest of the 10,000 for itself. */
    QUEUES(1, 9_990),
    /** Of each topic. Without subscribers there are no topics. */
    SUBSCRIBERS(0, 100),
    /** Each subscriber's filter matches one of this many types of messages. */
    TYPES(1, 100),
    FILTER_VALUES(1, 100),
    TENANTS(0, 100_000),
    GROUPS(0, 1_000_000),
    /** Of a payload, and of a result. */
    MESSAGE_BYTES(8, 1 << 20),
    HEADERS(0, 200),
    /** Of the values of all headers, which leaves room for their names and for the options. */
    HEADER_BYTES(0, 62_000),
    BATCH(1_000, 100_000),
    /** Of the names of queues, tenants, groups, messages and workers, and of keys. */
    NAME_LENGTH(1, 128),
    WORKER_NAMES(1, 10_000),
    /** The bytes that pass through a busy queue for each byte of the workload. They make the log compact its files. */
    BUSY_FACTOR(0, 8);

    private final int fallback;
    final int limit;

    Size(int fallback, int limit) {
        this.fallback = fallback;
        this.limit = limit;
    }

    @Override
    public int fallback() {
        return fallback;
    }
}
