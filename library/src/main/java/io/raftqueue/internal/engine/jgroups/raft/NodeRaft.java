package io.raftqueue.internal.engine.jgroups.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.Options;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * The {@code RAFT} protocol as applications see it through a {@code RaftHandle} or JMX: role listeners,
 * appends through the node's session, and the refusal of operations that would bypass the node. Thread-safe.
 */
public abstract class NodeRaft extends RAFT {

    /** Replaces the superclass's list, which must not be modified during a notification. */
    private final List<RoleChange> listeners = new CopyOnWriteArrayList<>();

    /** Runs application code, which would stall the node if it blocked on the Raft thread. */
    private volatile Executor callbacks = Runnable::run;

    private volatile Runnable onStop = () -> {};

    /** Chains the notifications, so that role changes are delivered in order. */
    @GuardedBy("this")
    private CompletableFuture<?> notifications = CompletableFuture.completedFuture(null);

    /** The consensus module starts as a learner. */
    @GuardedBy("this")
    private io.raftqueue.Role last = io.raftqueue.Role.LEARNER;

    NodeRaft(String name) {
        raft_id = name;
    }

    abstract HostNode node();

    /** Whether the caller is the Raft thread, which may change the term, the vote and the leader. */
    abstract boolean isRaftThread();

    /** Sets the executor that runs listeners and completes futures. */
    public void setCallbacks(Executor executor) {
        callbacks = executor;
    }

    /** Sets what stops the node, once it runs. It must be safe to repeat. */
    public void onStop(Runnable action) {
        onStop = action;
    }

    /** Throws a failure that was kept from {@code RAFT}, which would only log it. */
    static void rethrow(@Nullable Throwable failure) {
        if (failure instanceof RuntimeException e) {
            throw e;
        } else if (failure instanceof Error e) {
            throw e;
        }
    }

    @Override
    public void init() {}

    @Override
    public void stop() {
        onStop.run();
    }

    // The fields are not volatile. Without the fences, a loop that polls one might never read it again.

    @Override
    public long commitIndex() {
        VarHandle.acquireFence();
        return commit_index;
    }

    @Override
    public long lastAppended() {
        VarHandle.acquireFence();
        return last_appended;
    }

    /** The original is -1 while the node is in no cluster. */
    @Override
    public int majority() {
        VarHandle.acquireFence();
        return Math.max(1, majority);
    }

    /** Accepts only the node's own, which a {@code RaftHandle} sets when it is created. */
    @Override
    @SuppressWarnings("ReferenceEquality") // equals compares the maps, which are the same on another member
    public RAFT stateMachine(StateMachine machine) {
        if (state_machine instanceof QueueStateMachine && machine instanceof ReplicatedQueues) {
            state_machine = machine;
        } else if (state_machine != machine) {
            throw new UnsupportedOperationException("a node has its own state machine: its queues");
        }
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

    /** Notifies the role listeners. There are no notifications after a shutdown. */
    public synchronized void roleChanged(io.raftqueue.Role to) {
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

    /** The superclass creates its queue in {@link #init}, and nothing is ever put in it here. */
    @Override
    public int processingQueueSize() {
        return 0;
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
        long last = log().lastAppended();
        log().forEach(
                        (entry, index) -> lines.append(
                                "index=" + index + ", term=" + entry.term() + " (" + entry.length() + " bytes)\n"),
                        last - newest + 1,
                        last);
        return lines.toString();
    }

    /** Does nothing: the node has its own cache, and this one would not see new entries. */
    @Override
    public void enableLogCache() {}

    /** See {@link HostNode#append}. */
    @Override
    public CompletableFuture<byte[]> setAsync(byte[] buffer, int offset, int length, Options options) {
        var response = new CompletableFuture<byte[]>(); // not a dependent future, which would wrap the exception
        var unused = node().append(Arrays.copyOfRange(buffer, offset, offset + length))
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
        throw new UnsupportedOperationException("read through RaftQueue: its size() and browse(n) are linearizable");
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
        requireRaftThread();
        return super.currentTerm(term);
    }

    @Override
    public long createNewTerm() {
        requireRaftThread();
        return super.createNewTerm();
    }

    @Override
    public RAFT votedFor(Address member) {
        requireRaftThread();
        return super.votedFor(member);
    }

    @Override
    public RAFT leader(@Nullable Address leader) {
        requireRaftThread();
        return super.leader(leader);
    }

    @Override
    public RAFT setLeaderAndTerm(@Nullable Address leader, long term) {
        requireRaftThread();
        return super.setLeaderAndTerm(leader, term);
    }

    @Override
    public int trySetLeaderAndTerm(@Nullable Address leader, long term) {
        requireRaftThread();
        return super.trySetLeaderAndTerm(leader, term);
    }

    private static UnsupportedOperationException membershipUnsupported() {
        return new UnsupportedOperationException("members change by RaftNode.join and RaftNode.remove");
    }

    void requireRaftThread() {
        if (!isRaftThread()) {
            throw new UnsupportedOperationException("elections set term, vote and leader: use RaftNode.lead");
        }
    }
}
