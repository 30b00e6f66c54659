package io.raftqueue.internal.engine.replica.call;

import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.replica.capacity.Growth;

/** What a {@link ClientSession} needs of its replica. Called on the Raft thread. */
public interface SessionHost {
    /** Whether a leader is known that accepts batches from this member. */
    boolean canForward();

    /** Whether this member has caught up with a leader at least once since it started. */
    boolean hasReplayedLog();

    /**
     * Begins the call if there is capacity for it. Otherwise the host rejects it, now or later, or adds it again.
     *
     * @return whether it has begun
     */
    boolean admit(ClientSession.Submission call);

    /** Called when an admitted command has left the session. */
    void release(Growth growth);

    /** Sends the batch to the leader, or proposes it here. It may be lost. */
    void forward(Forward batch);

    /** The serial of the last batch of that epoch which this member's own state has applied. */
    long lastApplied(long epoch);

    /** The format level that every member can read. */
    int formatLevel();

    /** The monotonic clock at the Raft thread's latest sample. */
    long now();

    /** The monotonic clock at this moment, which is later than {@link #now} by any fsync of the Raft thread. */
    long nanoTime();

    /** How long an fsync of this member's log takes at present. */
    long fsyncNanos();

    /** Records the commit latency of a batch whose first command was submitted at that time. */
    void recordCommit(long submittedAt, long now);

    /** Describes the state of this node, for error messages. */
    String describeNode();
}
