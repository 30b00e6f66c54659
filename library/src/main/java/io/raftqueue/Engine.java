package io.raftqueue;

/**
 * The implementation of Raft that elects the leader and replicates the log. All members of a cluster use the same one,
 * and a data directory records its engine. A backup of either engine can be restored on the other.
 *
 * @since 0.4.0
 */
public enum Engine {
    /** RaftQueue's own consensus module. The default. */
    BUILT_IN("built-in"),

    /** The protocols of jgroups-raft, on a JGroups channel. */
    JGROUPS_RAFT("jgroups-raft");

    private final String label;

    Engine(String label) {
        this.label = label;
    }

    /** Returns the name in flags, properties and statistics: {@code built-in} or {@code jgroups-raft}. */
    @Override
    public String toString() {
        return label;
    }
}
