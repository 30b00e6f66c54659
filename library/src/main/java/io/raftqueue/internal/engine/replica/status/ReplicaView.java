package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.MemberStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.membership.JoinProblem;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An immutable view of a replica, which the Raft thread publishes for other threads. */
public record ReplicaView(
        Leadership leadership, Log log, Cluster cluster, Disks disks, Activity activity, Usage usage) {
    /**
     * This node's role, and what it knows of the leader.
     *
     * @param serving whether this node leads and has applied its term's first entry
     * @param leaderSilentMillis -1 if no leader has been heard from
     * @param stuckMillis how long this leader has had uncommitted entries without committing any
     */
    public record Leadership(
            Role role, long term, @Nullable UUID leader, boolean serving, long leaderSilentMillis, long stuckMillis) {}

    /**
     * The positions in this node's log.
     *
     * @param knownCommitIndex the leader's commit index, which may be beyond this node's log
     */
    public record Log(long appliedIndex, long commitIndex, long knownCommitIndex, long lastIndex, long lastTerm) {}

    /** The members, and this node's standing among them. */
    public record Cluster(
            @Nullable UUID id,
            @Nullable Configuration configuration,
            long configurationIndex,
            List<MemberStatus> members,
            @Nullable JoinProblem joinProblem,
            boolean awaitsOlderCluster,
            boolean leaving,
            boolean removed,
            VoterStatus voters,
            boolean mayStandBy) {}

    /**
     * The disk space of the members.
     *
     * @param storageFull whether the leader or a majority lacks the space for sends
     * @param nearlyFull the names of the members whose disks are nearly full
     * @param full whether this node's log cannot append
     */
    public record Disks(boolean storageFull, List<String> nearlyFull, boolean full) {
        /** Returns why the node with this id rejects sends but not other requests; empty if it accepts them. */
        public String sendRejectionReason(String id) {
            String where = nearlyFull.isEmpty() ? id : String.join(", ", nearlyFull);
            return storageFull ? "nearly full disks: " + where : "";
        }
    }

    /** This node's pending calls and outgoing snapshot transfers. */
    public record Activity(int pending, int transfers, long transferBytes) {}

    /**
     * What all queues together use of the limits that they share.
     *
     * @param diskLimit -1 if it is unknown
     */
    public record Usage(
            long heap,
            long heapLimit,
            long disk,
            long diskLimit,
            int queues,
            int queueLimit,
            List<Shortage> shortages) {}
}
