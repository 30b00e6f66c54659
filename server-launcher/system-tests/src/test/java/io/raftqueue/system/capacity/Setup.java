package io.raftqueue.system.capacity;

/** The servers of a run, and the bounds of its work. A switch is 0 or 1. */
enum Setup implements Dimension {
    /** One, or three, of which the last is wiped. */
    NODES(1),
    /** The heap of the last node. The others have 256 MB. */
    HEAP_MB(128),
    /** The percentage of that heap that is in use before the first message: see {@link Ballast}. */
    BALLAST(0),
    /** The {@code maxHeapBytes} of a single node that an application embeds, or 0 for the server. */
    MAX_HEAP_MB(0),
    /** The size of each node's own file system, which needs root; or 0 for the machine's disk. */
    DISK_MB(0),
    /** Whether the servers use G1. In a small container, the JVM chooses the serial collector. */
    G1(0),
    TLS(0),
    /** Whether the queues have {@code maxBytes}, for which they record exact sizes, and {@code keepExpired}. */
    STRICT_QUEUES(0),
    /** The number of queues whose dead letters move to one dead-letter queue, from which the drain redrives them. */
    DEAD_LETTER_QUEUE(0),
    /** The percentage of the first queue that a worker rejects at the start of the drain. It acknowledges the rest. */
    REJECTED_IN_DRAIN(0),
    /** The percentage of the queues that the drain purges. */
    PURGED(0),
    /** The percentage of each queue that is drained before the others, which leaves every file partly needed; or 0. */
    UNEVEN_DRAIN(0),
    /** Whether the connections arrive before most of the messages, instead of after them. */
    CROWD_FIRST(0),
    /** The percentage of the messages that workers get while the queues fill. The others stay behind. */
    CONSUMED(0),
    /** The keys that the healthy queue holds from the start. */
    HEALTHY_KEYS(1),
    /** The bound on the messages, in which each subscriber's copy counts. */
    MAX_COPIES(150_000),
    /** The bound on their size, together with the traffic of the busy queue. */
    MAX_MB(200),
    MAX_CALLS(12_000),
    /** The size of an uncounted structure for each stored message, which the test must find. */
    PLANTED_BYTES(0);

    private final int fallback;

    Setup(int fallback) {
        this.fallback = fallback;
    }

    @Override
    public int fallback() {
        return fallback;
    }
}
