package io.raftqueue;

/** The outcome of a join. A rejected join throws {@link MembershipException} and changes nothing. */
public enum JoinOutcome {
    /** The node is a voter, or already was one. */
    VOTER,
    /**
     * The node was still catching up at the deadline, and will be promoted to voter automatically. With
     * {@link RaftNodeBuilder#voters}, it may instead be a standby, which is promoted only when it is needed.
     */
    CATCHING_UP
}
