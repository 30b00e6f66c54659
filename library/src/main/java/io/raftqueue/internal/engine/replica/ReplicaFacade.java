package io.raftqueue.internal.engine.replica;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.EncodedState;
import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.engine.replica.status.QueueStatsTable;
import io.raftqueue.internal.model.backend.BodyUnavailableException;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.backend.QueueBackend.Messages;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The runtime's interface to a replica, whose parts stay private to this package. The methods are grouped by the thread
 * that may call them.
 */
public final class ReplicaFacade {
    final ReplicaCore core;
    private final PublishedStatus status;

    public ReplicaFacade(Environment environment) {
        this(new ReplicaCore(environment));
    }

    ReplicaFacade(ReplicaCore core) {
        this.core = core;
        this.status = new PublishedStatus(new CoreStatusSource(core));
    }

    // Any thread

    public BatchProcessor processor() {
        return core;
    }

    public PeerInbox inbox() {
        return core;
    }

    public OpenCalls calls() {
        return core.calls;
    }

    public PublishedStatus status() {
        return status;
    }

    /** Returns the exception with which this member rejects every write or every read, or null. */
    public @Nullable RaftQueueException rejection(boolean writes) {
        return core.admission.rejection(writes, status.view());
    }

    public int formatLevel() {
        return core.membership.formatLevel();
    }

    public int assumedFormatLevel() {
        return core.membership.formatLevels().assumed();
    }

    public @Nullable ReplicatedQueueStats queueStats(String queue) {
        return core.stateWatcher.of(queue);
    }

    public List<ReplicatedQueueStats> allQueueStats() {
        return core.stateWatcher.all();
    }

    public QueueStatsTable queueStatsTable() {
        return core.stateWatcher.table();
    }

    public boolean refusesSends(String queue) {
        return core.capacity.heap.refusesSends(queue);
    }

    public boolean refusesSendsForDisk(String queue) {
        return core.capacity.disk.refusesSends(queue);
    }

    public QueueUsage usage(String queue) {
        return core.capacity.usages.of(queue);
    }

    public boolean refusesLeases(String queue) {
        return core.capacity.heap.refusesLeases(queue);
    }

    public TakeLedger takeLedger() {
        return core.takes;
    }

    public HeaderSizes headerSizes() {
        return core.stateWatcher.headerSizes;
    }

    public long secret() {
        return core.stateWatcher.secret();
    }

    public void releaseBodies(Result.Taken taken) {
        core.snapshots.unread.release(taken);
    }

    /** Logs which members have a wrong wall clock. */
    public void checkClocks(NodeStatus current, long wallMillis, long now) {
        core.clocks.check(current, wallMillis, now);
    }

    /**
     * Writes the latest snapshot and its messages. Throws the exception from {@code closedException} if the node closes
     * meanwhile.
     */
    public void backup(OutputStream to, Clock clock, Supplier<RaftQueueException> closedException)
            throws IOException, InterruptedException {
        new ThrottledBackup(core.env, core.wallClock, clock, closedException).write(to);
    }

    // The Raft thread

    /** Publishes the status if it is due or has {@code changed}. */
    public void publishStatus(long now, boolean changed) {
        status.publish(now, changed);
    }

    /** Returns a pending message for operators about the free disk space, or null. */
    public @Nullable String pollDiskReport() {
        return core.disk.pollReport(core.now());
    }

    public void submit(Submission call) {
        if (!core.trailingLeases.hold(call)) {
            core.admission.submit(call, status.view().disks());
        }
    }

    public void readBarrier(OpenCall<Void> call) {
        core.reads.add(call);
    }

    public EncodedState encodeState() {
        return EncodedState.producedBy(core.state().freeze()::writeTo);
    }

    public Messages messages(String queue, Set<StoredState> states, long fromId, int limit) {
        return describe(queue, core.state().messages(queue, states, fromId, limit));
    }

    public Messages select(String queue, Selection selection) {
        return describe(queue, core.state().select(queue, selection));
    }

    public List<TenantStats> tenants(String queue, int limit) {
        return core.state().tenants(queue, limit).stream()
                .map(tenant -> core.capacity.heap.refusesSends(queue, tenant.name())
                        ? tenant.at(TenantStats.AT_HEAP_LIMIT)
                        : tenant)
                .map(tenant -> core.capacity.disk.refusesSends(queue, tenant.name())
                        ? tenant.at(TenantStats.AT_DISK_LIMIT)
                        : tenant)
                .toList();
    }

    public List<StoredOutcome> outcomes(List<OutcomeLookup> lookups) {
        return lookups.stream().map(core.state()::outcome).toList();
    }

    public boolean hasApplied(long session, long request) {
        return core.state().hasApplied(session, request);
    }

    public void awaitOutcomes(List<OutcomeLookup> lookups, CompletableFuture<List<StoredOutcome>> caller) {
        core.stateWatcher.outcomes.add(lookups, caller, core.state());
    }

    private Messages describe(String queue, List<StoredMessage> messages) {
        ReplicatedQueueStats stats = core.state().stats(queue);
        Map<UUID, String> members = new HashMap<>();
        for (StoredMessage message : messages) {
            if (message.holder() != null) {
                members.computeIfAbsent(message.holder(), core.membership::nameOf);
            }
        }
        return new Messages(stats == null ? 0 : stats.uid(), messages, core.wallClock.millis(), members);
    }

    public void snapshot(CompletableFuture<Void> caller) {
        var unused = core.snapshots.take().whenComplete((done, e) -> {
            if (e == null) {
                caller.complete(null);
            } else {
                caller.completeExceptionally(snapshotFailure(e));
            }
        });
    }

    private Throwable snapshotFailure(Throwable failure) {
        if (failure instanceof MissingBodiesException damage) {
            return BodyUnavailableException.forCaller(core.env.self().name(), damage);
        }
        return failure instanceof NoSpaceException ? core.disk.diskFullException() : failure;
    }

    /**
     * Moves the cluster wall clock forward to this time if this member leads. Returns whether it has applied an entry of that
     * time, and all that was due.
     */
    public boolean skipTimeTo(long millis) {
        if (core.ready() && !core.consensus.isNoOpDue()) {
            core.consensus.skipClockTo(millis - core.state().wallClockOffset());
        }
        return core.state().time() >= millis && core.state().findDueQueue(millis) == null;
    }

    public void requestJoin(String raftAddress) {
        core.membership.requestJoin(raftAddress, core.now());
    }

    public void changeMembership(
            Admin.Kind kind,
            String id,
            String raftAddress,
            boolean force,
            CompletableFuture<JoinOutcome> caller,
            long deadline) {
        core.membership.requests().add(kind, id, raftAddress, force, caller, deadline, core.now());
    }

    public void transferLeadership(String id) {
        core.membership.reachability().transferLeadershipTo(id, core.now());
    }

    /** Lets the leader give this member's vote to a standby, if the {@code voters} option is set. */
    public void announceClosing() {
        core.membership.voters().beginClosing(core.now());
    }

    /** Returns whether this closing member has no handover of its vote to wait for. Call it repeatedly. */
    public boolean hasHandedOver() {
        return !core.membership.voters().isHandingOver(core.now());
    }

    /** Whether the majority will count this member after it has closed, although nothing says that it will return. */
    public boolean isUnlistedVoter() {
        return core.membership.voters().isUnlistedVoter();
    }

    /** Begins a graceful shutdown, after this node's workers have drained. */
    public void beginDeparture() {
        core.membership.departure().begin(core.now());
    }

    /** Returns whether no other member needs this one's vote to finish its drain. Call it repeatedly. */
    public boolean mayLeave() {
        return core.membership.departure().mayLeave(core.consensus.configuration(), core.now());
    }

    /**
     * Performs one step of a graceful shutdown. Returns whether nothing is in flight and no leadership remains to
     * transfer.
     */
    public boolean tryGracefulShutdown() {
        core.session.rejectUnsupported();
        if (!core.session.idle()) {
            return false;
        }
        if (core.consensus.role() == RaftRole.LEADER) {
            core.membership.reachability().transferLeadership(any -> true, core.now());
        }
        Configuration members = core.consensus.configuration();
        return core.consensus.role() != RaftRole.LEADER
                || members == null
                || members.voters().size() < 2;
    }

    // After the Raft thread has stopped

    /** Fails the calls that the Raft thread owned. */
    public void failCalls(Supplier<RaftQueueException> notApplied, String reason) {
        core.repairWaits.releaseAll();
        core.trailingLeases.release();
        core.session.close(notApplied, reason);
        core.reads.close(notApplied);
        core.membership.requests().close(notApplied);
        core.snapshots.close(notApplied);
    }

    /** Call it while the disk threads still run. */
    public void closeTransfers() {
        core.transfers.close();
    }

    /** Call it after the disk threads have stopped, and before the log is closed. */
    public void saveClock() {
        core.wallClock.close();
    }

    public void releaseHeap() {
        core.capacity.heap.close();
    }
}
