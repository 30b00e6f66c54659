package io.raftqueue.internal.node;

import io.raftqueue.ErrorCode;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.client.RemoteBackend;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.protocol.ServerInfo;
import io.raftqueue.internal.model.spi.ClientEndpoint;
import io.raftqueue.internal.model.spi.JobState;
import io.raftqueue.internal.model.spi.NodeLoad;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The node behind a client's queues, which expose it by {@link RaftQueue#node}. It cannot administer the cluster. */
final class ClientNode extends ReplicatedNode {
    private final RemoteBackend remote;

    ClientNode(RemoteBackend remote, CallLimits limits) {
        super(remote.id(), limits, List.of(), remote.clock(), listener -> remote, MemoryLimits::fetchedMessages);
        this.remote = remote;
    }

    /** {@link NodeStatus} has no role for a client; released versions report a follower. */
    @Override
    public NodeStatus status() {
        List<String> notReady = remote.notReady();
        ServerInfo server = remote.serverInfo();
        return new NodeStatus(
                id(),
                server.shortClusterId(),
                isClosed() ? Role.SHUTDOWN : Role.FOLLOWER,
                server.leaderId().isEmpty() ? null : server.leaderId(),
                null,
                server.leaderAddress().isEmpty() ? null : server.leaderAddress(),
                0,
                0,
                0,
                0,
                List.of(),
                notReady,
                notReady.isEmpty()
                        ? Map.of()
                        : Map.of("not_ready", (isClosed() ? ErrorCode.CLOSING : ErrorCode.NO_LEADER).text()),
                Map.of(),
                Map.of(),
                notReady.isEmpty() ? null : notReady.get(0),
                false,
                false);
    }

    @Override
    public int clusterEpoch() {
        return remote.clusterEpoch();
    }

    @Override
    protected boolean refusesLeases(ReplicatedQueueStats queue) {
        return false;
    }

    @Override
    public NodeLoad load() {
        return NodeLoad.UNKNOWN;
    }

    @Override
    public boolean refusesSends(String queue) {
        return false;
    }

    @Override
    public CompletableFuture<List<TenantStats>> largestTenants(String queue) {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public @Nullable NodeTls tls() {
        return null;
    }

    @Override
    public Map<String, Object> protocolBeans() {
        return Map.of();
    }

    @Override
    protected OutcomeSource outcomeSource() {
        return remote;
    }

    @Override
    public Map<Long, JobState> jobStates(RaftQueue<?> queue, List<Long> ids) {
        return Map.of();
    }

    @Override
    public ClientEndpoint clientService() {
        throw notAMember();
    }

    @Override
    public CompletableFuture<JoinOutcome> join(String id, String raftAddress, Duration deadline) {
        throw notAMember();
    }

    @Override
    public CompletableFuture<Void> remove(String id, boolean force, Duration deadline) {
        throw notAMember();
    }

    /** The status of a client lists no members, so every id is unknown. */
    @Override
    public CompletableFuture<Void> lead(String id, Duration deadline) {
        checkRunning();
        return onCallbackThread(CompletableFuture.failedFuture(
                new MembershipException(MembershipException.Reason.UNKNOWN_MEMBER, "no member is called " + id)));
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        throw notAMember();
    }

    @Override
    protected void writeBackup(OutputStream to) {
        throw notAMember();
    }

    private static UnsupportedOperationException notAMember() {
        return new UnsupportedOperationException(
                "a client is not a cluster member: call this on a node of the cluster");
    }
}
