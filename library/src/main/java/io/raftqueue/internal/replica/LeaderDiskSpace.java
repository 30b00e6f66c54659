package io.raftqueue.internal.replica;

import java.util.concurrent.TimeUnit;

/**
 * Transfers leadership to a voter with free disk space when the leader's disk is full, because a cluster cannot store
 * anything while its leader cannot. If no voter has space, the leader stays, because reads need a leader too. Owned by
 * the Raft thread.
 */
final class LeaderDiskSpace {
    /** Time for the others to report their disk space, and for the log to free some. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ReplicaCore core;
    private boolean outOfSpace;
    private long since;

    LeaderDiskSpace(ReplicaCore core) {
        this.core = core;
    }

    void tick(long now) {
        boolean full = core.consensus.serving() && isOutOfSpace();
        if (!full || !outOfSpace) {
            outOfSpace = full;
            since = now;
        } else if (now - since >= GRACE_NANOS) {
            since = now;
            core.membership
                    .reachability()
                    .transferLeadership(follower -> !core.membership.health().isDiskFull(follower, now), now);
        }
    }

    private boolean isOutOfSpace() {
        int next = core.forwarded.bytesNeeded();
        return core.disk.stats().belowWatermark() || (next > 0 && !core.log.hasSpaceFor(next));
    }
}
