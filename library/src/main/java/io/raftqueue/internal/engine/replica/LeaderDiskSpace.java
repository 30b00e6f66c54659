package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.replica.capacity.DiskCapacity;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Transfers leadership to a voter with free disk space when the leader's disk is full, because a cluster cannot store
 * anything while its leader cannot. If no voter has space, the leader stays, because reads need a leader too. Owned by
 * the Raft thread.
 */
final class LeaderDiskSpace {
    /** Time for the others to report their disk space, and for the log to free some. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final DiskWatch disk;
    private final DiskCapacity capacity;
    private final ForwardedBatches forwarded;
    private boolean outOfSpace;
    private long since;

    LeaderDiskSpace(
            SegmentedLog log,
            Consensus consensus,
            Membership membership,
            DiskWatch disk,
            DiskCapacity capacity,
            ForwardedBatches forwarded) {
        this.log = log;
        this.consensus = consensus;
        this.membership = membership;
        this.disk = disk;
        this.capacity = capacity;
        this.forwarded = forwarded;
    }

    void tick(long now) {
        boolean full = consensus.serving() && isOutOfSpace();
        if (!full || !outOfSpace) {
            outOfSpace = full;
            since = now;
        } else if (now - since >= GRACE_NANOS) {
            since = now;
            membership
                    .reachability()
                    .transferLeadership(follower -> !membership.health().isDiskFull(follower, now), now);
        }
    }

    /** Whether the leader and a majority have the disk space that a send would need. */
    boolean mayWriteBodies(long now) {
        return aboveWatermark() > 0
                && !disk.stats().belowWatermark()
                && !membership.health().storageFull(consensus.configuration(), consensus.leader(), now);
    }

    /** Returns the bytes that the leader and a majority have above their watermarks, after what was stored since they were measured. */
    long aboveWatermark() {
        UUID leader = consensus.leader();
        return leader == null ? 0 : capacity.spaceWith(leader);
    }

    private boolean isOutOfSpace() {
        int next = forwarded.bytesNeeded();
        return disk.stats().belowWatermark() || (next > 0 && !log.hasSpaceFor(next));
    }
}
