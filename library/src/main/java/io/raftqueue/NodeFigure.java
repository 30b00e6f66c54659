package io.raftqueue;

import java.util.Locale;

/**
 * The gauges in {@link NodeStatus#figures()}. JMX exposes them as attributes, and {@code GET /metrics} under their
 * {@link #key()}. A node omits values that it does not know.
 */
public enum NodeFigure {
    /** Median of the recent commit times, in milliseconds. */
    COMMIT_P50_MILLIS("Median commit latency of this node's recent commands, in milliseconds: slow disks or a slow "
            + "network raise it"),
    /** 99th percentile of the recent commit times, in milliseconds. */
    COMMIT_P99_MILLIS("99th percentile commit latency of this node's recent commands, in milliseconds: slow disks "
            + "or a slow network raise it"),
    /** Median of the recent fsync times, in milliseconds. */
    FSYNC_P50_MILLIS("Median latency of recent log fsyncs, in milliseconds: every send waits for one"),
    /** 99th percentile of the recent fsync times, in milliseconds. */
    FSYNC_P99_MILLIS("99th percentile latency of recent log fsyncs, in milliseconds: over 500, the disk is too "
            + "slow or too busy"),
    /** Duration of the fsync in progress, in milliseconds; 0 if there is none. */
    FSYNC_RUNNING_MILLIS("Duration of the fsync in progress in milliseconds, 0 if there is none: over 3000, the disk "
            + "is not responding"),
    /** Age of the node's status, in milliseconds. */
    STATUS_AGE_MILLIS("Milliseconds since this node last refreshed its status: over 3000, it is stalled on disk I/O"
            + " or starved of CPU"),
    /** 1 when the node was removed from its cluster. */
    REMOVED("1 if this node was removed from its cluster: stop it, or join it again"),
    /** The number of voters. */
    VOTERS("Voting members: the cluster is available while more than half of them are up"),
    /** The number of voters that are up, this node included. */
    VOTERS_REACHABLE("Voters that this node can reach, including itself: the cluster is unavailable unless they "
            + "are a majority"),
    /** The number of snapshot transfers from this node that are in progress. */
    TRANSFERS("Members currently receiving a snapshot from this node: they are too far behind for the log, and "
            + "catch up automatically"),
    /** Bytes sent so far in those snapshot transfers. */
    TRANSFER_BYTES("Snapshot bytes that these members have received so far: if it stalls, check the network and their "
            + "disks"),
    /** Size of the log on disk, in bytes. */
    LOG_BYTES("Size of the log on disk, in bytes: it grows with the backlog and while members are down"),
    /** Number of entries after the newest snapshot. */
    LOG_ENTRIES("Log entries since the latest snapshot: a restart replays them"),
    /** Index of the last entry in the newest snapshot; 0 without one. */
    SNAPSHOT_INDEX(
            "Last log entry covered by the latest snapshot, 0 if there is none: snapshots are taken automatically"),
    /** Free bytes on the disk of the data directory. */
    DISK_FREE_BYTES("Free bytes on the disk of the data directory: free up space before it falls below "
            + "disk_watermark_bytes"),
    /** Sends are rejected below this number of free bytes; 0 if the check is disabled. */
    DISK_WATERMARK_BYTES("Bytes that must stay free: with less on the leader or on a voter that the majority "
            + "needs, sends are rejected; 0 disables the check"),
    /** 1 while sends are rejected because disks are nearly full. */
    SENDS_REFUSED("1 while the cluster rejects sends because disks are nearly full: free up space on the nodes that "
            + "/readyz names"),
    /** Requests to this node that are waiting for a response. */
    PENDING_REQUESTS("Requests to this node that are waiting for a response: if it stays high, the cluster is slow"
            + " or has no leader"),
    /** Changes of leader since this node was started. */
    LEADER_CHANGES("Leader changes seen by this node since it started: if they are frequent, check the network "
            + "and the disks"),
    /** Whole days until the certificate of this node expires; negative afterwards. */
    CERTIFICATE_DAYS_LEFT(
            "Whole days until this node's certificate expires: replace the file, which is reloaded " + "automatically"),
    /** Plaintext connections from other members to a node that has certificates. */
    PLAIN_CONNECTIONS("Plaintext connections from other members: once it is 0 on all nodes for an hour, TLS can be "
            + "required"),
    /**
     * Log entries that this node knows to be committed but has not applied yet.
     *
     * @since 0.3.0
     */
    LAG_ENTRIES(
            "Committed log entries that this node has not applied yet: if it grows, its disk or network is too slow"),
    /**
     * 1 once the certificate of this node is in the last quarter of its lifetime and has at most 30 days left, else 0.
     *
     * @since 0.3.0
     */
    CERTIFICATE_EXPIRING(
            "1 if this node's certificate is overdue for renewal: replace the file, which is reloaded automatically"),
    /**
     * Heap bytes that the queues take, with an allowance for snapshots.
     *
     * @since 0.6.0
     */
    STATE_HEAP_BYTES(
            "Heap bytes that the queues take, with an allowance for snapshots: queue_heap_bytes shows who takes them"),
    /**
     * Heap bytes from which the largest queues are refused.
     *
     * @since 0.6.0
     */
    STATE_HEAP_LIMIT_BYTES("Heap bytes from which the largest queues are refused: half of the smallest voter's heap"),
    /**
     * Disk bytes that the queues take, with dead letters and results.
     *
     * @since 0.6.0
     */
    BACKLOG_DISK_BYTES(
            "Disk bytes that the queues take, with dead letters and results: queue_disk_bytes shows who takes them"),
    /**
     * Disk bytes at which the queues would reach the watermark of a majority.
     *
     * @since 0.6.0
     */
    BACKLOG_DISK_LIMIT_BYTES(
            "Disk bytes at which the queues would reach the watermark of a majority: the largest are refused shortly before"),
    /**
     * The number of queues.
     *
     * @since 0.6.0
     */
    QUEUES("The number of queues: delete unused ones before it reaches queues_limit"),
    /**
     * The most queues that the cluster can have.
     *
     * @since 0.6.0
     */
    QUEUES_LIMIT("The most queues that the cluster can have: beyond it, new ones are refused"),
    /**
     * Open HTTP connections of this node, including those of Java clients.
     *
     * @since 0.6.0
     */
    HTTP_CONNECTIONS(
            "Open HTTP connections of this node, including those of Java clients: if it grows, clients do not reuse them"),
    /**
     * The most HTTP connections of this node.
     *
     * @since 0.6.0
     */
    HTTP_CONNECTIONS_LIMIT("The most HTTP connections of this node: a small heap may hold fewer"),
    /**
     * Long polls that wait on this node.
     *
     * @since 0.6.0
     */
    HTTP_WAITS("Long polls that wait on this node: queue_waiting_consumers shows their queues"),
    /**
     * The most long polls that this node can hold now.
     *
     * @since 0.6.0
     */
    HTTP_WAITS_LIMIT(
            "The most long polls that this node can hold now: the queue with the most is refused shortly before");

    private final String description;

    NodeFigure(String description) {
        this.description = description;
    }

    /** Returns the key in {@link NodeStatus#figures()}, such as {@code log_bytes}. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the help text: what is measured, its unit, and how to interpret a high value. */
    public String description() {
        return description;
    }
}
