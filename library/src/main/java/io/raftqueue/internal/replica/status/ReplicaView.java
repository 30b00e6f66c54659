package io.raftqueue.internal.replica.status;

import io.raftqueue.MemberStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.consensus.Configuration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An immutable view of a replica, which the Raft thread publishes for other threads. */
public record ReplicaView(
        Role role,
        long term,
        @Nullable UUID leader,
        long commitIndex,
        long appliedIndex,
        long lastIndex,
        long lastTerm,
        @Nullable UUID clusterId,
        @Nullable Configuration configuration,
        long configurationIndex,
        boolean serving,
        boolean awaitsOlderCluster,
        long leaderSilentMillis,
        long knownCommitIndex,
        long stuckMillis,
        int pending,
        boolean storageFull,
        List<String> nearlyFull,
        boolean full,
        @Nullable String joinProblem,
        boolean leaving,
        boolean removed,
        List<MemberStatus> members,
        int transfers,
        long transferBytes) {

    /** Returns why the node with this id rejects sends but not other requests; empty if it accepts them. */
    public String sendRejectionReason(String id) {
        String where = nearlyFull.isEmpty() ? id : String.join(", ", nearlyFull);
        return storageFull ? "nearly full disks: " + where : "";
    }
}
