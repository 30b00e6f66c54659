package io.raftqueue.internal.consensus;

/**
 * Raft rules that tests can disable individually, to check that the simulation detects the violation. All of them are
 * enabled in production.
 */
class RaftRules {
    /**
     * A follower acknowledges and commits only entries that it has verified against this term's leader (figure 2,
     * AppendEntries 5).
     */
    boolean trustsOnlyVerified() {
        return true;
    }

    /** A follower acknowledges an entry only once it is durable. */
    boolean followersAckOnlyDurable() {
        return true;
    }

    /** A leader serves no read before its term's no-op is committed (paper, 8). */
    boolean readsWaitForNoOp() {
        return true;
    }

    /** A read is confirmed by a heartbeat round that started after it arrived (thesis 6.4). */
    boolean readsNeedRound() {
        return true;
    }

    /** A server votes only for candidates whose log is at least as up to date as its own (paper, 5.4.1). */
    boolean votersCompareLogs() {
        return true;
    }

    /** Leader stickiness: a server with a live leader grants no votes (thesis 4.2.3). */
    boolean sticksToLiveLeader() {
        return true;
    }

    /** The newest configuration in the log takes effect whether or not it is committed (thesis 4.1). */
    boolean newestConfigurationCounts() {
        return true;
    }

    /**
     * Configurations change one at a time, by one voter, and only after this term's no-op (thesis 4.1; raft-dev, 2015).
     */
    boolean changesAreSafe() {
        return true;
    }

    /** A removed voter starts elections until it knows that its removal is committed (thesis 4.2.2). */
    boolean removedCampaignUntilCommitted() {
        return true;
    }

    /** Learners do not count towards a quorum. */
    boolean countsOnlyVoters() {
        return true;
    }

    /** Messages for another incarnation are dropped. */
    boolean checksIncarnation() {
        return true;
    }

    /** Messages of another cluster are dropped. */
    boolean checksCluster() {
        return true;
    }

    /** A stale leader is sent the newer term, so that it steps down (paper, 5.1). */
    boolean respondsToStaleTerms() {
        return true;
    }

    /** CheckQuorum: a leader without contact with a quorum steps down (thesis 6.2). */
    boolean checksQuorum() {
        return true;
    }

    /** A snapshot below the commit index is ignored. */
    boolean ignoresStaleSnapshots() {
        return true;
    }

    /** The configuration in an installed snapshot takes effect immediately. */
    boolean adoptsSnapshotConfiguration() {
        return true;
    }

    /** Lost entries are resent on a timer, even under load. */
    boolean resendsByTimer() {
        return true;
    }

    /** The entries in flight to one follower are bounded. */
    boolean boundsWindow() {
        return true;
    }
}
