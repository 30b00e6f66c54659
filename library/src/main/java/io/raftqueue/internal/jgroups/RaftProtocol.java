package io.raftqueue.internal.jgroups;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.log.SegmentedLog;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.Options;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the consensus of jgroups-raft in the protocol stack, where {@code RaftHandle} finds it. The original loses
 * acknowledged writes (library/docs/jgroups-raft.md). This class serves queries from the node's status, and delegates
 * appends to the node.
 */
final class RaftProtocol extends RAFT {
    private final RaftChannel.Node node;
    /** Replaces the superclass's list, which must not be modified during a notification. */
    private final List<RoleChange> listeners = new CopyOnWriteArrayList<>();

    /** Runs application code, which would stall the node if it blocked on the Raft thread. */
    volatile Executor callbacks = Runnable::run;

    /** Chains the notifications, so that role changes are delivered in order. */
    @GuardedBy("this")
    private CompletableFuture<?> notifications = CompletableFuture.completedFuture(null);

    /** The consensus module starts as a learner. */
    @GuardedBy("this")
    private io.raftqueue.Role last = io.raftqueue.Role.LEARNER;

    private final AtomicBoolean started = new AtomicBoolean();

    RaftProtocol(String name, RaftChannel.Node node, SegmentedLog segments) {
        this.node = node;
        raft_id = name;
        log_impl = new EngineLog(segments, () -> node.status().commitIndex());
    }

    @Override
    public void init() {}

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
    public @Nullable Object up(Event event) {
        return up_prot.up(event);
    }

    @Override
    public @Nullable Object down(Event event) {
        return down_prot.down(event);
    }

    /** Sets the state machine. Unlike the original, this does not load its state: the node does that when it starts. */
    @Override
    public RAFT stateMachine(StateMachine machine) {
        if (state_machine != null) {
            throw new UnsupportedOperationException("a node has its own state machine: its queues");
        }
        state_machine = machine;
        return this;
    }

    @Override
    public RAFT addRoleListener(RoleChange listener) {
        listeners.add(listener);
        return this;
    }

    @Override
    public RAFT remRoleListener(RoleChange listener) {
        listeners.remove(listener);
        return this;
    }

    synchronized void roleChanged(io.raftqueue.Role to) {
        io.raftqueue.Role from = last;
        if (from == io.raftqueue.Role.SHUTDOWN) { // the raft thread may finish its batch after that
            return;
        }
        last = to;
        if (role(from) != role(to)) {
            for (RoleChange listener : listeners) {
                notifications =
                        notifications.handleAsync((before, failure) -> notifyListener(listener, role(to)), callbacks);
            }
        }
    }

    private Role notifyListener(RoleChange listener, Role role) {
        try {
            listener.roleChanged(role);
        } catch (RuntimeException | Error e) {
            log.warn("a role listener threw an exception; it still gets later changes", e);
        }
        return role;
    }

    /** The role for jgroups-raft, which has none for candidates and closed nodes: both are shown as followers. */
    private static Role role(io.raftqueue.Role role) {
        return switch (role) {
            case LEADER -> Role.Leader;
            case LEARNER -> Role.Learner;
            case FOLLOWER, CANDIDATE, SHUTDOWN -> Role.Follower;
        };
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

    /** The superclass creates its queue in {@link #init}, and nothing is ever put in it here. */
    @Override
    public int processingQueueSize() {
        return 0;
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
    public long currentLogSize() {
        return logSizeInBytes();
    }

    @Override
    public String dumpLog() {
        return dumpLog(Long.MAX_VALUE);
    }

    @Override
    public String dumpLog(long newest) {
        var lines = new StringBuilder();
        long last = log_impl.lastAppended();
        log_impl.forEach(
                (entry, index) ->
                        lines.append("index=" + index + ", term=" + entry.term() + " (" + entry.length() + " bytes)\n"),
                last - newest + 1,
                last);
        return lines.toString();
    }

    /** Does nothing: the node has its own cache, and this one would not see new entries. */
    @Override
    public void enableLogCache() {}

    @Override
    public String toString() {
        return "RAFT of " + node.status();
    }

    /** See {@link RaftChannel.Node#append}. */
    @Override
    public CompletableFuture<byte[]> setAsync(byte[] buffer, int offset, int length, Options options) {
        var response = new CompletableFuture<byte[]>(); // not a dependent future, which would wrap the exception
        var unused = node.append(Arrays.copyOfRange(buffer, offset, offset + length))
                .handleAsync(
                        (results, e) -> e == null ? response.complete(results) : response.completeExceptionally(e),
                        callbacks);
        return response;
    }

    @Override
    public CompletableFuture<byte[]> setAsync(
            byte[] buffer, int offset, int length, boolean internal, Options options) {
        if (internal) {
            throw membershipUnsupported();
        }
        return setAsync(buffer, offset, length, options);
    }

    /** Not supported: in jgroups-raft, a read can commit entries that no majority has. */
    @Override
    public CompletableFuture<byte[]> getAsync(byte[] buffer, int offset, int length, Options options) {
        throw new UnsupportedOperationException("read through RaftQueue: its depth() and browse() are linearizable");
    }

    /** Not supported: a name identifies neither a server's address nor its disk. */
    @Override
    public CompletableFuture<byte[]> addServer(String name) {
        throw new UnsupportedOperationException("use RaftNode.join(id, raftAddress): a name alone is not enough");
    }

    @Override
    public CompletableFuture<byte[]> removeServer(String name) {
        throw new UnsupportedOperationException("use RaftNode.remove(id)");
    }

    @Override
    public void snapshot() {
        snapshotAsync().join();
    }

    @Override
    public CompletableFuture<Void> snapshotAsync() {
        throw new UnsupportedOperationException("a node takes its snapshots itself, as its log grows");
    }

    /** Accepts only the node's current id, because programs written for jgroups-raft set it. */
    @Override
    public RAFT raftId(String id) {
        if (!raft_id.equals(id)) {
            throw new UnsupportedOperationException("this node is " + raft_id + ": RaftNode.builder() sets the id");
        }
        return this;
    }

    @Override
    public RAFT log(Log other) {
        throw new UnsupportedOperationException("a node has its own log, in its directory");
    }

    @Override
    public RAFT members(Collection<String> members) {
        throw membershipUnsupported();
    }

    @Override
    public int currentTerm(long term) {
        throw electionUnsupported();
    }

    @Override
    public long createNewTerm() {
        throw electionUnsupported();
    }

    @Override
    public RAFT votedFor(Address member) {
        throw electionUnsupported();
    }

    @Override
    public RAFT leader(Address leader) {
        throw electionUnsupported();
    }

    @Override
    public RAFT setLeaderAndTerm(Address leader, long term) {
        throw electionUnsupported();
    }

    @Override
    public int trySetLeaderAndTerm(Address leader, long term) {
        throw electionUnsupported();
    }

    private static UnsupportedOperationException membershipUnsupported() {
        return new UnsupportedOperationException("members change by RaftNode.join and RaftNode.remove");
    }

    private static UnsupportedOperationException electionUnsupported() {
        return new UnsupportedOperationException("elections set term, vote and leader: use RaftNode.lead");
    }
}
