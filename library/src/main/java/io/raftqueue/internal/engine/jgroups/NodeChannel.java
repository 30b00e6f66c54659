package io.raftqueue.internal.engine.jgroups;

import io.raftqueue.Role;
import io.raftqueue.internal.engine.jgroups.raft.HostNode;
import io.raftqueue.internal.engine.jgroups.raft.JGroupsRaft;
import io.raftqueue.internal.engine.jgroups.raft.ReplicatedQueues;
import io.raftqueue.internal.engine.jgroups.stack.NodeStack;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.model.backend.QueueMap;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The JGroups channel of a node: the protocols of jgroups-raft on top of its transport. Connecting it starts the node;
 * closing it stops the node's threads and connections. Thread-safe.
 */
public final class NodeChannel implements AutoCloseable {
    private final NodeStack stack;
    private final JGroupsRaft engine;
    private final HostNode node;
    private final ReplicatedQueues queues;

    public NodeChannel(NodeStack stack, JGroupsRaft engine, HostNode node, SegmentedLog log, Path directory)
            throws Exception {
        this.stack = stack;
        this.engine = engine;
        this.node = node;
        stack.add(engine.protocols());
        this.queues = engine.attach(stack.channel(), node, log, directory);
    }

    public void connect() throws Exception {
        stack.connect(node::stop);
        engine.protocol().onStop(node::stop);
        node.start();
    }

    public QueueMap queueMap() {
        return queues;
    }

    /** See {@link ReplicatedQueues#update}. */
    public void updateQueues(Map<String, @Nullable Settings> changes) {
        queues.update(changes);
    }

    /** Notifies the role listeners of jgroups-raft. There are no notifications after {@link Role#SHUTDOWN}. */
    public void roleChanged(Role to) {
        engine.protocol().roleChanged(to);
    }

    /**
     * Returns the handle or the state machine if it has the requested type, so that callers need not depend on JGroups.
     *
     * @param callbacks runs its listeners, and completes its futures
     */
    public <T> @Nullable T unwrap(Class<T> type, Executor callbacks) {
        engine.protocol().setCallbacks(callbacks);
        Object found = type.isInstance(queues.handle()) ? queues.handle() : queues;
        return type.isInstance(found) ? type.cast(found) : null;
    }

    /** Returns an MBean for each protocol that the node's messages cross, by the protocol's name. */
    public Map<String, Object> protocolBeans() {
        Map<String, Object> beans = new LinkedHashMap<>();
        stack.protocols().forEach(protocol -> beans.put(protocol.getName(), new ProtocolBean(protocol)));
        return beans;
    }

    @Override
    public void close() {
        stack.close();
        queues.closeListeners();
    }
}
