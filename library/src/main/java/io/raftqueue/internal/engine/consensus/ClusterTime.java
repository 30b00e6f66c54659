package io.raftqueue.internal.engine.consensus;

/**
 * The cluster time in milliseconds. Only leaders advance it, using their monotonic clock. A new leader continues from
 * the newest entry in its log, or from a later time sent by the leader of that entry's term. So no time elapses without
 * a leader, and no interval is counted twice. Times from other leaders are ignored: such a leader may have been
 * suspended while another one led, and its time could expire newer leases early.
 *
 * <p>Time also stops while the leader stalls, for example because its machine is paused or its disk hangs, since
 * callers cannot extend or acknowledge leases during a stall.
 */
final class ClusterTime {
    private long last;
    /** Term of the newest entry. */
    private long term;

    private long anchorTime;
    private long anchorNanos;

    /** Records the term and time of the newest log entry, or of the snapshot that replaces it. */
    void onNewestEntry(long entryTerm, long time) {
        last = entryTerm == term ? Math.max(last, time) : time;
        term = entryTerm;
    }

    /** Records the time received from a leader. */
    void onLeaderTime(long leaderTerm, long time) {
        if (leaderTerm == term) {
            last = Math.max(last, time);
        }
    }

    /** Anchors cluster time to this server's clock, when it becomes leader or resumes after a stall. */
    void anchor(long now) {
        anchorTime = last;
        anchorNanos = now;
    }

    /** Leader only. */
    void advance(long now) {
        last = Math.max(last, anchorTime + Math.max(0, now - anchorNanos) / 1_000_000);
    }

    /** Leader only. */
    void skipTo(long time, long now) {
        if (time > last) {
            last = time;
            anchor(now);
        }
    }

    long last() {
        return last;
    }
}
