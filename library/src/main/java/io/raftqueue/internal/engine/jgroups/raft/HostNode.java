package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.log.EncodedState;
import java.util.concurrent.CompletableFuture;

/** The node, as its channel and its {@code RaftHandle} use it. Thread-safe. */
public interface HostNode {
    /** Starts the Raft thread. */
    void start();

    /** Stops the Raft thread, and waits for it to terminate. */
    void stop();

    /**
     * Submits the commands of an encoded {@code CommandBatch}, on the leader only.
     *
     * @return the encoded results, once all are committed and applied here
     */
    CompletableFuture<byte[]> append(byte[] batch);

    /** The applied state, in the format of a snapshot. */
    CompletableFuture<EncodedState> state();
}
