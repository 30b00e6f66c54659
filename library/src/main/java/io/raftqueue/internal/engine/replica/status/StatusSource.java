package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.internal.engine.log.DiskStats;
import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.membership.LocalNode;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.engine.queue.QueueState;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The inputs of a node's status. Methods are thread-safe unless documented otherwise. */
public interface StatusSource {
    /** The log and the disk that holds it. */
    record Storage(long snapshotIndex, long snapshotTerm, long logBytes, DiskStats disk) {}

    /** Called on the Raft thread. */
    ReplicaView view(long now);

    /** Whether this member knows a leader other than itself. Called on the Raft thread. */
    boolean followsLeader();

    /** Makes a linearizable read, as a caller would. Called on the Raft thread. */
    void probeLeader(CompletableFuture<Void> result, long deadline, long now);

    /** The applied state. Called on the Raft thread. */
    QueueState state();

    /** Hashes the current state on another thread. Called, and calls back, on the Raft thread. */
    void hashInBackground(BiConsumer<Long, @Nullable Throwable> done);

    LocalNode self();

    PeerNetwork network();

    long nanoTime();

    /** How long the Raft thread has not run, if that makes the node unresponsive; else 0. */
    long ongoingStallMillis(long now);

    /** Whether the cluster has yet to record this node's new address. */
    boolean isMoving();

    /** Why this address cannot be reached; null if no problem is known. */
    @Nullable
    String connectionProblem(String raftAddress);

    /** The number of ready messages in all queues. */
    long queueDepth();

    Storage storage();

    LogDamage damage();

    /** When the last verification of the files was complete, in milliseconds since the epoch; 0 if none was. */
    long verifiedAtMillis();

    /** Returns why the snapshot that this node needs does not fit on its disk, with the remedy; otherwise null. Thread-safe. */
    @Nullable
    String transferShortage();

    LatencyHistogram commitLatency();

    LatencyHistogram fsyncLatency();
}
