package io.raftqueue.internal.engine.replica;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.call.SessionHost;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.engine.replica.status.ReplicaView;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Admission control for this node's calls. The shares of the heap and the disk are judged on the Raft thread, just before a
 * command joins a batch, because there the state tells exactly what any queue or tenant holds.
 *
 * <p>A retry of something that is stored is never refused for capacity, or its sender would take it for lost.
 */
final class Admission {
    private final Environment env;
    private final CurrentState state;
    private final Function<String, @Nullable ReplicatedQueueStats> stats;
    private final Capacity capacity;
    private final DiskWatch watch;
    private final ClientSession session;
    private final Consumer<OpenCall<Void>> readBarrier;

    Admission(
            Environment env,
            CurrentState state,
            Function<String, @Nullable ReplicatedQueueStats> stats,
            Capacity capacity,
            DiskWatch watch,
            ClientSession session,
            Consumer<OpenCall<Void>> readBarrier) {
        this.env = env;
        this.state = state;
        this.stats = stats;
        this.capacity = capacity;
        this.watch = watch;
        this.session = session;
        this.readBarrier = readBarrier;
    }

    /**
     * Returns the exception with which a member that can apply nothing rejects a call at once, or null. Thread-safe.
     *
     * @param writes false for a read, which only a removed member rejects
     */
    @Nullable
    RaftQueueException rejection(boolean writes, ReplicaView view) {
        Configuration configuration = view.cluster().configuration();
        if (view.cluster().removed() && configuration != null) {
            return Membership.removedException(
                    env.self().name(), configuration, view.leadership().leader());
        }
        return writes && view.disks().full() ? watch.diskFullException() : null;
    }

    /**
     * Queues a call for its batch. At the watermark a send is refused before that, because batches may be stuck. An ack loses its
     * results, which could use up the space that draining needs.
     */
    void submit(Submission call, ReplicaView.Disks disks) {
        if (disks.storageFull() && AckWithResults.hasResults(call.command())) {
            call.restrictTo(AckWithResults.withoutResults(call.command()), call.growth());
        }
        if (disks.storageFull() && call.command().needsDiskSpace() && !isRetry(call)) {
            refuse(
                    call,
                    capacity.disk.watermarkRejection(
                            disks.sendRejectionReason(env.self().name())));
        } else {
            session.add(call);
        }
    }

    /** See {@link SessionHost#admit}. */
    boolean begin(Submission call) {
        boolean begun = (fitsAnyShare(call) || judge(call)) && call.begin();
        if (begun) {
            capacity.heap.reserve(call.growth());
            capacity.disk.reserve(call.growth());
        }
        return begun;
    }

    /** Decides the common case without reading the command or the state. */
    private boolean fitsAnyShare(Submission call) {
        Growth growth = call.growth();
        return growth.equals(Growth.NONE)
                || (growth.isPlainSend()
                        && capacity.heap.admitsPlainSend(call.size)
                        && capacity.disk.admitsSend(call.size));
    }

    /** Restricts a call to what fits. Returns false if it was refused, or waits until this member has caught up. */
    private boolean judge(Submission call) {
        if (call.command().unwrap() instanceof DeliveryCommand.Lease) {
            Command lease = capacity.heap.restrict(call.command(), stats);
            call.restrictTo(lease, Growth.of(lease, stats));
        } else {
            call.restrictTo(capacity.disk.restrict(call.command(), call.growth()), call.growth());
        }
        RaftQueueException refusal = capacity.heap.rejection(call.command(), call.growth());
        if (refusal == null) {
            refusal = capacity.disk.rejection(call.command(), call.growth());
        }
        if (refusal instanceof MessageTooLargeException) {
            call.reject(refusal); // a retry would also pass through every member
            return false;
        } else if (refusal != null && !isRetry(call)) {
            refuse(call, refusal);
            return false;
        } else if (refusal != null) {
            call.restrictTo(call.command(), Growth.NONE);
        }
        return true;
    }

    void release(Growth growth) {
        capacity.heap.release(growth);
        capacity.disk.release(growth);
    }

    private boolean isRetry(Submission call) {
        return call.growth().mayBeRetry() && state.get().isRetry(call.command());
    }

    /** This member may not have applied the first attempt yet, so it catches up before it refuses what may be a retry. */
    private void refuse(Submission call, RaftQueueException refusal) {
        if (!call.growth().mayBeRetry()) {
            call.reject(refusal);
            return;
        }
        call.enqueue();
        var upToDate = new CompletableFuture<Void>();
        var unused = upToDate.whenComplete((done, failure) -> env.raftThread().accept(() -> {
            if (isRetry(call)) {
                // A client's session would refuse the command if later ones have overtaken it.
                if (call.command() instanceof ClientCommand client) {
                    call.restrictTo(client.command(), call.growth());
                }
                session.add(call);
            } else {
                call.reject(
                        failure instanceof RaftQueueException unconfirmed
                                ? unconfirmed
                                : withStoredPart(refusal, call.command()));
            }
        }));
        readBarrier.accept(OpenCall.read(upToDate, call.deadline, call.since));
    }

    /** A batch is refused as a whole, but its sender must not take the messages for lost whose keys are known. */
    private RaftQueueException withStoredPart(RaftQueueException refusal, Command command) {
        long stored = state.get().storedKeys(command);
        if (stored == 0) {
            return refusal;
        }
        String text = "not applied: an earlier send stored " + stored + " of these " + command.bodies()
                + " messages, and the others were " + refusal.getMessage();
        return refusal instanceof StorageFullException
                ? new StorageFullException(refusal.errorCause(), text)
                : new OverloadedException(refusal.errorCause(), text);
    }
}
