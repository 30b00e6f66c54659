package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;

/**
 * Range-checks the numbers in a message. Terms, indexes and times only increase, and servers adopt them from each
 * other. A value near the end of its range would leave no larger one, and the cluster could never elect a leader again.
 */
final class MessageBounds {
    /** Each election raises the term by one, so no server is ever this far behind. */
    static final long MAX_TERMS_AHEAD = 1L << 32;
    /** 139 years, in milliseconds of cluster time. */
    static final long MAX_TIME_AHEAD = 1L << 42;

    /** The upper bound for indexes, and for the first term of an empty server, which has no term to compare with. */
    private static final long MAX_INDEX_OR_TERM = 1L << 62;

    private final Server server;

    MessageBounds(Server server) {
        this.server = server;
    }

    boolean allow(RaftMessage m) {
        if (!allowsTerm(m.term())) {
            return false;
        } else if (m instanceof AppendRequest r) {
            return allowsEntries(r);
        } else if (m instanceof Heartbeat h) {
            return allowsTime(h.time());
        } else if (m instanceof PreVoteRequest r) {
            return allowsCandidate(r.term(), r.lastTerm());
        } else if (m instanceof VoteRequest r) {
            return allowsCandidate(r.term(), r.lastTerm());
        }
        return true;
    }

    /** A candidate's term is newer than the last in its log. So it is never 0, at which jgroups-raft would step down. */
    private static boolean allowsCandidate(long term, long lastTerm) {
        return lastTerm >= 0 && lastTerm < term;
    }

    boolean allowsTerm(long term) {
        return server.storage.lastIndex() == 0
                ? term >= 0 && term < MAX_INDEX_OR_TERM
                : term >= 0 && term - server.term() <= MAX_TERMS_AHEAD;
    }

    /** Whether the entries' terms never decrease and none exceeds the leader's. */
    private boolean allowsEntries(AppendRequest r) {
        boolean allowed =
                r.prevIndex() >= 0 && r.prevIndex() < MAX_INDEX_OR_TERM && r.prevTerm() >= 0 && allowsTime(r.time());
        long term = r.prevTerm();
        for (Entry e : r.entries()) {
            allowed &= e.term() >= term && allowsTime(e.time());
            term = e.term();
        }
        return allowed && term <= r.term();
    }

    private boolean allowsTime(long time) {
        return time >= 0 && time - server.time.last() <= MAX_TIME_AHEAD;
    }
}
