package io.raftqueue.internal.jgroups.stack;

import io.raftqueue.Role;
import io.raftqueue.internal.jgroups.NodeChannel;
import io.raftqueue.internal.jgroups.RaftChannel;
import io.raftqueue.internal.jgroups.raft.JGroupsRaft;
import io.raftqueue.internal.log.SegmentedLog;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jgroups.raft.RaftHandle;
import org.jspecify.annotations.Nullable;

/** The channel of the jgroups-raft engine: its protocols on top of a {@link PeerStack}. */
public final class EngineChannel implements NodeChannel {
    private final PeerStack stack;
    private final JGroupsRaft engine;
    private final RaftChannel.Node node;
    private final RaftHandle handle;

    public EngineChannel(PeerStack stack, JGroupsRaft engine, RaftChannel.Node node, SegmentedLog log)
            throws Exception {
        this.stack = stack;
        this.engine = engine;
        this.node = node;
        stack.add(engine.protocols());
        this.handle = engine.attach(stack.channel(), node, log);
    }

    @Override
    public void connect() throws Exception {
        stack.connect(node::stop);
        node.start();
    }

    @Override
    public void roleChanged(Role to) {
        engine.protocol().roleChanged(to);
    }

    @Override
    public <T> @Nullable T unwrap(Class<T> type, Executor callbacks) {
        engine.protocol().setCallbacks(callbacks);
        return type.isInstance(handle) ? type.cast(handle) : null;
    }

    @Override
    public Map<String, Object> protocolBeans() {
        Map<String, Object> beans = new LinkedHashMap<>();
        PeerStack.protocolsOf(stack.channel())
                .forEach(protocol -> beans.put(protocol.getName(), new ProtocolBean(protocol)));
        return beans;
    }

    @Override
    public void close() {
        stack.close();
    }
}
