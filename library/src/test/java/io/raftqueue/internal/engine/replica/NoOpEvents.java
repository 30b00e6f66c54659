package io.raftqueue.internal.engine.replica;

import io.raftqueue.Role;
import org.jspecify.annotations.Nullable;

/** Ignores all events, except that a fatal error fails the test. */
class NoOpEvents implements ReplicaEvents {
    @Override
    public void roleChanged(Role from, Role to, long term) {}

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {}

    @Override
    public void membersChanged() {}

    @Override
    public void queuesChanged() {}

    @Override
    public void queueFull(String queue) {}

    @Override
    public void messagesAvailable(String queue) {}

    @Override
    public String describeNode() {
        return "a replica without surroundings";
    }

    @Override
    public void fatal(RuntimeException cause) {
        throw cause;
    }
}
