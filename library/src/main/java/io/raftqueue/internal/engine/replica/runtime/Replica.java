package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.WorkerActivity;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A member of the cluster that serves queue calls from its own copy of the state. */
public interface Replica extends QueueBackend, ClusterMember {

    /**
     * Starts a replica. When this returns it runs, but may not know a leader yet. The listeners of the options are
     * called on the replica's threads, in order, and must not block.
     *
     * @param voters see {@link io.raftqueue.RaftNodeBuilder#voters}; 0 without that option
     */
    static Replica start(NodeOptions options, TransportChoice transport, Timing timing, HeapBudget heap, int voters) {
        return new RunningReplica(options, transport, timing, heap, voters);
    }

    /** See {@link io.raftqueue.internal.engine.replica.ReplicaFacade#skipTimeTo}. A replica whose clock a test controls has no need for it. */
    default CompletableFuture<Boolean> skipTimeTo(long millis) {
        throw new UnsupportedOperationException("skipTimeTo");
    }

    /** Sets the source of what this replica tells closing members about the node's workers. It must not block. */
    default void reportWorkers(Supplier<WorkerActivity> activity) {}

    /** See {@link io.raftqueue.internal.model.spi.InternalNode#announceClosing}. */
    default void announceClosing() {}

    /** See {@link io.raftqueue.internal.model.spi.InternalNode#limitStay}. */
    default void limitStay(long deadlineNanos) {}

    @Override
    default String describeState() {
        return status().toString();
    }

    @Override
    default boolean hasLeader() {
        return status().leaderId() != null;
    }

    /** A member applies all commands in submission order. */
    @Override
    default boolean hasPendingCallsOnThisThread() {
        return false;
    }
}
