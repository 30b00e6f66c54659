package io.raftqueue;

/** The role of a member in its cluster. */
public enum Role {
    LEADER,
    FOLLOWER,
    CANDIDATE,
    /** Receives the log but does not vote, because it is joining or was replaced. */
    LEARNER,
    SHUTDOWN;

    /** Returns the name shown by {@code GET /stats}, such as {@code Leader} or {@code Follower}. */
    public String title() {
        return name().charAt(0) + name().substring(1).toLowerCase(java.util.Locale.ROOT);
    }
}
