package io.raftqueue.internal.jgroups;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.log.SegmentedLog;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * The facade that a {@code RaftHandle} finds on the built-in engine. None of jgroups-raft's logic runs: queries are
 * served from the node's status.
 */
final class RaftProtocol extends NodeRaft {
    private final RaftChannel.Node node;
    private final AtomicBoolean started = new AtomicBoolean();

    RaftProtocol(String name, RaftChannel.Node node, SegmentedLog segments) {
        super(name);
        this.node = node;
        log_impl = new EngineLog(segments, () -> node.status().commitIndex());
    }

    @Override
    protected RaftChannel.Node node() {
        return node;
    }

    @Override
    protected boolean isEngineThread() {
        return false;
    }

    @Override
    public void start() {
        if (started.getAndSet(true)) { // a second Raft thread would share single-threaded state
            throw new UnsupportedOperationException("a node starts once, by RaftNode.builder()");
        }
        node.start();
    }

    @Override
    public void stop() {
        node.stop();
    }

    @Override
    public String role() {
        return role(node.status().role()).name();
    }

    @Override
    public boolean isLeader() {
        return node.status().role() == io.raftqueue.Role.LEADER;
    }

    /** The address of the leader's channel, or null if no leader is known or this node has stopped. */
    @Override
    public @Nullable Address leader() {
        NodeStatus status = node.status();
        String leader = status.role() == io.raftqueue.Role.SHUTDOWN ? null : status.leaderId();
        return leader == null ? null : RaftChannel.address(leader);
    }

    /** The ids of the voters. */
    @Override
    public List<String> members() {
        return node.status().members().stream()
                .filter(MemberStatus::voter)
                .map(MemberStatus::id)
                .toList();
    }

    @Override
    public int majority() {
        return members().size() / 2 + 1;
    }

    @Override
    public long currentTerm() {
        return node.status().term();
    }

    @Override
    public long commitIndex() {
        return node.status().commitIndex();
    }

    @Override
    public long lastAppended() {
        return node.status().lastLogIndex();
    }

    @Override
    public String toString() {
        return "RAFT of " + node.status();
    }
}
