package io.raftqueue;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives a node's events, in order. Each listener runs on a dedicated thread, so a slow listener delays only its own
 * events. Exceptions thrown by a listener are logged and ignored.
 */
public interface NodeListener {
    /** Called when this node's role changes. */
    default void roleChanged(Role from, Role to, long term) {}

    /** Called when the known leader changes. {@code leaderId} is null if no leader is known. */
    default void leaderChanged(@Nullable String leaderId, long term) {}

    /**
     * Called when members are added, removed or changed. The same change may be reported again when it is committed.
     */
    default void membersChanged(List<MemberStatus> members) {}

    /** Called when queues are created or deleted, and on a member when they subscribe, unsubscribe, or start or stop keeping outcomes. See {@link RaftNode#queues()}. */
    default void queuesChanged() {}

    /** Called when a send is rejected because the queue or one of its tenants is full, at most once per second and queue. */
    default void queueFull(String queue) {}

    /**
     * Called when the disk becomes nearly full or has free space again. {@code description} is a human-readable description.
     */
    default void diskTrouble(String description) {}

    /** Called when the node stops after a fatal error. All calls to the node now fail, and it should be closed. */
    default void failed(Throwable cause) {}
}
