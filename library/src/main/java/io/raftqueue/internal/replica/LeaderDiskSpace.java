package io.raftqueue.internal.replica;

import java.util.concurrent.TimeUnit;

/**
 * Transfers leadership to a voter with free disk space when the leader's disk is full, because a cluster cannot store
 * anything while its leader cannot. If no voter has space, the leader stays, because reads need a leader too. Owned by
 * the Raft thread.
 */
final class LeaderDiskSpace {
    /** Time for the others to report their disk space, and for the log to free some. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ReplicaCore core;
    private boolean lacking;
    private long since;

    LeaderDiskSpace(ReplicaCore core) {
        this.core = core;
    }

    void tick(long now) {
        boolean lacks = core.consensus.serving() && lacksRoom();
        if (!lacks || !lacking) {
            lacking = lacks;
            since = now;
        } else if (now - since >= PATIENCE_NANOS) {
            since = now;
            core.membership
                    .reach()
                    .handOver(follower -> !core.membership.health().full(follower, now), now);
        }
    }

    private boolean lacksRoom() {
        int next = core.forwarded.lackingRoom();
        return core.disk.figures().belowWatermark() || (next > 0 && !core.log.roomFor(next));
    }
}
