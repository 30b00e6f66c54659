package io.raftqueue;

/**
 * The statistics of a queue, as known to this node. Counters start when the queue is created, and are identical on all
 * members that have applied the same log entries.
 *
 * <p>Do not use this type in record patterns: releases add components, and such a pattern then no longer compiles. The
 * constructors and accessors of earlier releases remain.
 *
 * @param name the queue name
 * @param depth the number of ready messages, including blocked ones
 * @param blocked the ready messages that wait for an earlier message of their group, and cannot be taken or leased yet
 * @param leased the messages that are currently leased
 * @param delayed the messages that wait for a delivery delay or a retry backoff
 * @param dead the number of dead letters
 * @param bytes the payload bytes of all ready, leased and delayed messages; an estimate once the backlog has exceeded
 *     65,536 messages, or 256 in a queue without {@code maxBytes}
 * @param inFlight the messages that this node has removed but not yet passed to a caller or returned to the queue
 * @param oldestAgeMillis the wall-clock age in milliseconds of the first ready message, even if it is blocked; 0 if no
 *     message is ready
 * @param sent the messages accepted
 * @param taken the messages removed by poll and take, excluding those that were put back: {@code sent = depth + leased
 *     + delayed + dead + acked + taken + purged + expired}
 * @param acked the messages acknowledged
 * @param redelivered the number of redeliveries
 * @param setAside the number of times a message was dead-lettered
 * @param expired the messages dropped because their time to live expired
 * @param purged the messages removed by {@link RaftQueue#purge} and {@link RaftQueue#delete}
 * @param putBack the number of times a removed message had no receiver and was returned to its position
 * @param refused the messages rejected because the queue was full
 * @param settings the current settings
 * @param failed the deliveries that were nacked or rejected, or whose lease expired, since all members have run 0.3.0.
 *     Since 0.3.0
 * @param leasesRefused whether this node refuses new leases of the queue's messages because the queue has used up its
 *     share of the heap, with dead letters, retries or other messages that are not plain. It ends when enough of them
 *     are consumed or deleted. Always false on a client. Since 0.3.0
 */
public record QueueStats(
        String name,
        long depth,
        long blocked,
        long leased,
        long delayed,
        long dead,
        long bytes,
        long inFlight,
        long oldestAgeMillis,
        long sent,
        long taken,
        long acked,
        long redelivered,
        long setAside,
        long expired,
        long purged,
        long putBack,
        long refused,
        QueueSettings settings,
        long failed,
        boolean leasesRefused) {
    /** Creates stats without {@code failed} and {@code leasesRefused}. */
    public QueueStats(
            String name,
            long depth,
            long blocked,
            long leased,
            long delayed,
            long dead,
            long bytes,
            long inFlight,
            long oldestAgeMillis,
            long sent,
            long taken,
            long acked,
            long redelivered,
            long setAside,
            long expired,
            long purged,
            long putBack,
            long refused,
            QueueSettings settings) {
        this(
                name,
                depth,
                blocked,
                leased,
                delayed,
                dead,
                bytes,
                inFlight,
                oldestAgeMillis,
                sent,
                taken,
                acked,
                redelivered,
                setAside,
                expired,
                purged,
                putBack,
                refused,
                settings,
                0,
                false);
    }

    /**
     * Creates stats without {@code blocked}.
     *
     * @deprecated use the canonical constructor
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // avoids a dependency on Error Prone's annotations
    public QueueStats(
            String name,
            long depth,
            long leased,
            long delayed,
            long dead,
            long bytes,
            long inFlight,
            long oldestAgeMillis,
            long sent,
            long taken,
            long acked,
            long redelivered,
            long setAside,
            long expired,
            long purged,
            long putBack,
            long refused,
            QueueSettings settings) {
        this(
                name,
                depth,
                0,
                leased,
                delayed,
                dead,
                bytes,
                inFlight,
                oldestAgeMillis,
                sent,
                taken,
                acked,
                redelivered,
                setAside,
                expired,
                purged,
                putBack,
                refused,
                settings);
    }

    /**
     * Creates stats for a queue without leases.
     *
     * @deprecated use the canonical constructor
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // avoids a dependency on Error Prone's annotations
    public QueueStats(
            String name,
            long depth,
            long bytes,
            long inFlight,
            long oldestAgeMillis,
            long sent,
            long taken,
            long purged,
            long refused,
            QueueSettings settings) {
        this(
                name,
                depth,
                0,
                0,
                0,
                bytes,
                inFlight,
                oldestAgeMillis,
                sent,
                taken,
                0,
                0,
                0,
                0,
                purged,
                0,
                refused,
                settings);
    }
}
