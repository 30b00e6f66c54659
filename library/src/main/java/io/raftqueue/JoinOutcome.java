package io.raftqueue;

/** The outcome of a join. A rejected join throws {@link MembershipException} and changes nothing. */
public enum JoinOutcome {
    /** The node is a voter, or already was one. */
    VOTER,
    /** The node was still catching up at the deadline. It will be promoted to voter automatically. */
    CATCHING_UP
}
