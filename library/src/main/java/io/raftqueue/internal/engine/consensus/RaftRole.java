package io.raftqueue.internal.engine.consensus;

/** The role of a server in its current term (paper, figure 4; pre-candidate: thesis 9.6; learner: thesis 4.2.1). */
public enum RaftRole {
    /**
     * Not a voter in the newest configuration of its log: receives entries but never campaigns. A removed voter remains
     * a follower until it knows that its removal is committed (thesis 4.2.2).
     */
    LEARNER,
    FOLLOWER,
    /** Asks whether it could win an election, without raising the term. */
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
}
