package io.raftqueue.internal.engine.replica;

import io.raftqueue.Role;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.spi.VoterStatus;
import org.jspecify.annotations.Nullable;

/** Receives the events of a {@link ReplicaCore} on the Raft thread, and must not block. */
public interface ReplicaEvents {
    void roleChanged(Role from, Role to, long term);

    void leaderChanged(@Nullable String leaderId, long term);

    void membersChanged();

    /** Called when a change of the membership that the leader made by itself is committed. */
    default void changedAutomatically(VoterStatus.Change change) {}

    void queuesChanged();

    void queueFull(String queue);

    /** Called when more messages of this queue have become available, as applied here. */
    void messagesAvailable(String queue);

    /** Called at the end of {@link ReplicaCore#endOfBatch}. */
    default void batchEnded(long now) {}

    /** Called instead of {@link #batchEnded} when the Raft thread has woken up, and nothing has changed. */
    default void stillIdle(long now) {}

    /** Called on any thread after a call was added, which needs ticks of {@link ReplicaCore#calls} until it is done. */
    default void callOpened() {}

    /** Returns what the workers of this node are doing. */
    default WorkerActivity workerActivity() {
        return WorkerActivity.IDLE;
    }

    /** Describes the state of this node, for error messages. */
    String describeNode();

    /** Reports a fatal error: the node must stop. */
    void fatal(RuntimeException cause);
}
