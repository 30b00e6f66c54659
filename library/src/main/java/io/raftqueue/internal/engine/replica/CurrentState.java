package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.QueueState;

/** Holds the applied state, which a snapshot replaces, and knows how current it is. Owned by the Raft thread. */
final class CurrentState {
    private final Consensus consensus;
    private final SegmentedLog log;
    private QueueState state = new QueueState();
    private long readyFrom;
    private boolean replayed;

    CurrentState(Consensus consensus, SegmentedLog log) {
        this.consensus = consensus;
        this.log = log;
    }

    QueueState get() {
        return state;
    }

    void replace(QueueState next) {
        state = next;
    }

    /** Called when this member, as the leader, has committed the no-op of its term. */
    void onServing() {
        readyFrom = consensus.commitIndex();
    }

    /** Whether this member leads, and has applied its term's no-op with everything before it. */
    boolean isReadyToLead() {
        return consensus.serving() && state.appliedIndex() >= readyFrom;
    }

    /** Called after each attempt to apply entries. */
    void updateReplayed() {
        replayed = replayed || isUpToDate();
    }

    /** Whether the state has reached the current leader's commit index, as far as this member knows it. */
    boolean isUpToDate() {
        // A leader knows the commit index only once it has committed an entry of its own term.
        return consensus.leader() != null
                && state.appliedIndex() >= consensus.knownCommitIndex()
                && log.termAt(state.appliedIndex()) == consensus.term();
    }

    /** Whether the state has reached a leader's commit index at least once since this member started. */
    boolean hasReplayedLog() {
        return replayed;
    }
}
