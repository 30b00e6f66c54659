package io.raftqueue.internal.engine.replica;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.replica.status.QueueStatsTable;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.QueueMap;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** What only a member of the cluster can do: status, membership changes, snapshots and backups. See {@link QueueBackend} for futures and deadlines. */
public interface ClusterMember {
    /** How many tenants of a queue are examined to name one that has reached a limit. */
    int LARGEST_TENANTS = 16;

    /** Returns the status from local knowledge. Never blocks. */
    NodeStatus status();

    /** Returns who votes and who stands by, from local knowledge. Never blocks. */
    default VoterStatus voterStatus() {
        return VoterStatus.NONE;
    }

    /** Returns the id of this node's cluster, or null if it has none yet. Cheap, and never blocks. */
    default @Nullable UUID clusterId() {
        return null;
    }

    /** Returns the stats of the queues with their changes, or null if this member does not track changes. */
    default @Nullable QueueStatsTable queueStatsTable() {
        return null;
    }

    /** Whether this member refuses sends to the queue that need heap, because it has used up its share. Never blocks. */
    default boolean refusesSends(String queue) {
        return false;
    }

    /** Whether this member refuses all sends to the queue, because it has used up its share of the disk. Never blocks. */
    default boolean refusesSendsForDisk(String queue) {
        return false;
    }

    /** Returns what the queue takes of this member's heap and disk. Never blocks. */
    default QueueUsage usage(String queue) {
        return QueueUsage.NONE;
    }

    /** Describes the heap, the disk and the number of queues where they are near their limits. Never blocks. */
    default List<Shortage> shortages() {
        return List.of();
    }

    /** Returns the {@link #LARGEST_TENANTS} of a queue as applied here, the largest first. Needs no leader. */
    default CompletableFuture<List<TenantStats>> largestTenants(String queue) {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Whether this member refuses new leases from the queue, because it has used up its share of the heap. Never blocks. */
    default boolean refusesLeases(ReplicatedQueueStats queue) {
        return false;
    }

    /** Returns the outcomes of these messages as applied here. Needs no leader. */
    CompletableFuture<List<StoredOutcome>> outcomes(List<OutcomeLookup> lookups);

    /**
     * Like {@link #outcomes}, but completes only when one of them is not pending. The caller ends the wait by completing the
     * future, and must do so at its deadline and when the node stops.
     */
    CompletableFuture<List<StoredOutcome>> awaitOutcomes(List<OutcomeLookup> lookups);

    /** Returns whether this member has applied a command of a client's request, or of a later one. Needs no leader. */
    CompletableFuture<Boolean> hasApplied(long session, long request);

    /** Returns the record of the messages that remote clients took, or null if this member keeps none. */
    default @Nullable TakeLedger takeLedger() {
        return null;
    }

    /** Returns the state machine, or null if this member runs without jgroups-raft's channel. */
    default @Nullable QueueMap queueMap() {
        return null;
    }

    /** Returns this node's certificates, or null if it runs without TLS. */
    default @Nullable NodeTls tls() {
        return null;
    }

    /**
     * See {@link io.raftqueue.RaftNode#unwrap}. Returns null for an unsupported type. Application code runs on
     * {@code callbacks}.
     */
    default <T> @Nullable T unwrap(Class<T> type, Executor callbacks) {
        return null;
    }

    /**
     * Sends one join request to the member at this Raft address. {@link #status} reports the outcome. A node that
     * is a voter or is in contact with a leader only probes that address.
     */
    void requestJoin(String raftAddress);

    /** See {@link io.raftqueue.RaftNode#join}. */
    CompletableFuture<JoinOutcome> join(String id, String raftAddress, long deadlineNanos);

    /** See {@link io.raftqueue.RaftNode#remove}. */
    CompletableFuture<Void> remove(String id, boolean force, long deadlineNanos);

    /**
     * Makes one attempt to transfer leadership to the given member, if this node is the leader and the member is
     * eligible. {@link #status} reports the outcome.
     */
    default void transferLeadership(String id) {
        throw new UnsupportedOperationException("transferLeadership");
    }

    /** See {@link io.raftqueue.RaftNode#snapshot}. */
    CompletableFuture<Void> snapshot();

    /**
     * Writes the latest snapshot and its messages as a backup: see {@link io.raftqueue.RaftNode#backup}. Blocks, and
     * uses only the calling thread.
     */
    default void backup(OutputStream to) throws IOException, InterruptedException {
        throw new UnsupportedOperationException("backup");
    }

    /** Returns an MBean for each JGroups protocol that carries the node's messages, by the protocol's name. */
    default Map<String, Object> protocolBeans() {
        return Map.of();
    }
}
