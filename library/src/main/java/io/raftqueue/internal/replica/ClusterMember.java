package io.raftqueue.internal.replica;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.tls.NodeTls;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** What only a member of the cluster can do: status, membership changes, snapshots and backups. See {@link QueueBackend} for futures and deadlines. */
public interface ClusterMember {

    /** From local knowledge; never blocks. */
    NodeStatus status();

    /** The certificates of this node, or null when it runs without. */
    default @Nullable NodeTls tls() {
        return null;
    }

    /** See {@link io.raftqueue.RaftNode#unwrap}. Null when this replica has none. {@code callbacks} runs the program's code. */
    default <T> @Nullable T unwrap(Class<T> type, Executor callbacks) {
        return null;
    }

    /**
     * Asks the member at this Raft address to add this node, once. {@link #status} says whether it did, and why not.
     * Nothing happens while this node has a vote, or hears a leader.
     */
    void askToJoin(String raftAddress);

    /** See {@link io.raftqueue.RaftNode#join}. */
    CompletableFuture<JoinOutcome> join(String id, String raftAddress, long deadlineNanos);

    /** See {@link io.raftqueue.RaftNode#remove}. */
    CompletableFuture<Void> remove(String id, boolean force, long deadlineNanos);

    /** Hands leadership over to this member, once, if this node leads and the member can. {@link #status} says whether it did. */
    default void handOver(String id) {
        throw new UnsupportedOperationException("handOver");
    }

    /** See {@link io.raftqueue.RaftNode#snapshot}. */
    CompletableFuture<Void> snapshot();

    /**
     * Writes the newest snapshot with its messages as a backup: see {@link io.raftqueue.RaftNode#backup}. Blocks, and uses the
     * caller's thread only.
     */
    default void backup(OutputStream to) throws IOException, InterruptedException {
        throw new UnsupportedOperationException("backup");
    }
}
