package io.raftqueue.internal.jgroups;

import io.raftqueue.Role;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The JGroups channel of a node. Connecting it starts the node; closing it stops the node's threads and connections. */
public interface NodeChannel extends AutoCloseable {
    void connect() throws Exception;

    /** Notifies the role listeners of jgroups-raft. There are no notifications after {@link Role#SHUTDOWN}. */
    void roleChanged(Role to);

    /**
     * Returns the handle if it has the requested type, so that callers need not depend on JGroups.
     *
     * @param callbacks runs its listeners, and completes its futures
     */
    <T> @Nullable T unwrap(Class<T> type, Executor callbacks);

    /** Returns an MBean for each protocol that carries the node's messages, by the protocol's name. */
    default Map<String, Object> protocolBeans() {
        return Map.of();
    }

    @Override
    void close();
}
