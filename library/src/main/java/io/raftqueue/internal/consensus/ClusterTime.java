package io.raftqueue.internal.consensus;

/**
 * The cluster's time in milliseconds. Only leaders advance it, by their monotonic clock. A new leader continues from
 * the newest entry in its log, or from a later time that the leader of that entry's term sent. So no time passes
 * without a leader, and none passes twice. The time of other leaders is ignored: such a leader may have been suspended
 * while another one led, and its time could end newer leases early.
 *
 * <p>No time passes either while the leader stands still, because its machine was paused or its disk hung. Its callers
 * could extend and acknowledge nothing meanwhile.
 */
final class ClusterTime {
    private long last;
    /** Term of the newest entry. */
    private long term;

    private long anchorTime;
    private long anchorNanos;

    /** Notes term and time of the newest entry in the log, or of the snapshot that replaces it. */
    void newest(long entryTerm, long time) {
        last = entryTerm == term ? Math.max(last, time) : time;
        term = entryTerm;
    }

    /** Notes the time that a leader sent. */
    void heard(long leaderTerm, long time) {
        if (leaderTerm == term) {
            last = Math.max(last, time);
        }
    }

    /** Leadership begins, or resumes after a stall: from now on, this server's clock advances the time. */
    void anchor(long now) {
        anchorTime = last;
        anchorNanos = now;
    }

    /** Leader only. */
    void advance(long now) {
        last = Math.max(last, anchorTime + Math.max(0, now - anchorNanos) / 1_000_000);
    }

    long last() {
        return last;
    }
}
