package io.raftqueue.internal.replica;

import io.raftqueue.Role;
import org.jspecify.annotations.Nullable;

/** Receives the events of a {@link ReplicaCore} on the raft thread, and must not block. */
public interface ReplicaEvents {
    void roleChanged(Role from, Role to, long term);

    void leaderChanged(@Nullable String leaderId, long term);

    void membersChanged();

    void queuesChanged();

    void queueFull(String queue);

    /** This queue has more messages than before that may leave, as applied here. */
    void arrived(String queue);

    /** {@link ReplicaCore#endOfBatch} has done its work. */
    default void batchEnded(long now) {}

    /** Describes the state of this node, for error messages. */
    String situation();

    /** The node cannot go on and must stop. */
    void fatal(RuntimeException cause);
}
