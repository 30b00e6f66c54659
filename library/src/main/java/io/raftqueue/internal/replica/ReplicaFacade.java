package io.raftqueue.internal.replica;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.log.NoSpaceException;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.replica.QueueBackend.Messages;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import io.raftqueue.internal.replica.call.OpenCall;
import io.raftqueue.internal.replica.call.OpenCalls;
import io.raftqueue.internal.replica.status.PublishedStatus;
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
    private final Admission admission;

    public ReplicaFacade(Environment environment) {
        this.core = new ReplicaCore(environment);
        this.status = new PublishedStatus(new CoreStatusSource(core));
        this.admission = new Admission(core);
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

    /**
     * Returns the exception with which this member rejects the command (a read, if it is null), or null if it accepts
     * it.
     */
    public @Nullable RaftQueueException refusal(@Nullable Command command, long heapGrowth) {
        return admission.refusal(command, heapGrowth, status.facts());
    }

    public int formatLevel() {
        return core.membership.formatLevel();
    }

    public @Nullable QueueFigures figures(String queue) {
        return core.stored.of(queue);
    }

    public List<QueueFigures> allFigures() {
        return core.stored.all();
    }

    public long secret() {
        return core.stored.secret();
    }

    public void wereRead(Result.Taken taken) {
        core.snapshots.unread.wereRead(taken);
    }

    /** Logs which members have a wrong wall clock. */
    public void checkClocks(NodeStatus current, long wallMillis, long now) {
        core.clocks.look(current, wallMillis, now);
    }

    /**
     * Writes the latest snapshot and its messages. Throws the exception from {@code closedException} if the node closes
     * meanwhile.
     */
    public void backup(OutputStream to, Supplier<RaftQueueException> ended) throws IOException, InterruptedException {
        new BackupWriting(core, ended).write(to);
    }

    // The Raft thread

    /** Publishes the status if it is due or has {@code changed}. */
    public void publishStatus(long now, boolean news) {
        if (status.post(now, news)) {
            core.heap.look(core.state());
        }
    }

    /** Returns a pending message for operators about the free disk space, or null. */
    public @Nullable String diskNews() {
        return core.disk.news(core.now());
    }

    public void submit(Submission call) {
        core.session.add(call);
    }

    public void readBarrier(OpenCall<Void> call) {
        core.reads.add(call);
    }

    public byte[] encodeState() {
        return core.state().snapshot();
    }

    public Messages messages(String queue, Set<StoredState> states, long fromId, int limit) {
        QueueState state = core.state();
        QueueFigures figures = state.figures(queue);
        List<StoredMessage> messages = state.messages(queue, states, fromId, limit);
        Map<UUID, String> members = new HashMap<>();
        for (StoredMessage message : messages) {
            if (message.holder() != null) {
                members.computeIfAbsent(message.holder(), core.membership::nameOf);
            }
        }
        return new Messages(figures == null ? 0 : figures.uid(), messages, core.wallClock.millis(), members);
    }

    public void snapshot(CompletableFuture<Void> caller) {
        var unused = core.snapshots.take().whenComplete((done, e) -> {
            if (e == null) {
                caller.complete(null);
            } else {
                caller.completeExceptionally(e instanceof NoSpaceException ? core.disk.refusal() : e);
            }
        });
    }

    public void askToJoin(String raftAddress) {
        core.membership.askToJoin(raftAddress, core.now());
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

    public void handOver(String id) {
        core.membership.reach().handOverTo(id, core.now());
    }

    /**
     * Performs one step of a graceful shutdown. Returns whether nothing is in flight and no leadership remains to
     * transfer.
     */
    public boolean tryToLeave() {
        if (!core.session.idle()) {
            return false;
        }
        if (core.consensus.role() == RaftRole.LEADER) {
            core.membership.reach().handOver(any -> true, core.now());
        }
        Configuration members = core.consensus.configuration();
        return core.consensus.role() != RaftRole.LEADER
                || members == null
                || members.voters().size() < 2;
    }

    // After the Raft thread has stopped

    /** Fails the calls that the Raft thread owned. */
    public void endCalls(Supplier<RaftQueueException> notApplied, String why) {
        core.session.close(notApplied, why);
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
        core.heap.close();
    }
}
