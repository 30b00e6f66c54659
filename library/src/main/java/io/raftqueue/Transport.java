package io.raftqueue;

/**
 * How the members of a cluster reach each other. All members use the same transport, and a data directory records it.
 * A backup can be restored on either. On both, the protocols of jgroups-raft vote, append and commit.
 *
 * @since 0.5.0
 */
public enum Transport {
    /** RaftQueue's own TCP connections between the Raft addresses. The default. */
    DIRECT("direct"),

    /**
     * A JGroups channel: the shipped stack, or one given to {@link RaftNodeBuilder#jgroupsStack} or
     * {@link RaftNodeBuilder#jgroupsChannel}.
     */
    JGROUPS("jgroups");

    private final String label;

    Transport(String label) {
        this.label = label;
    }

    /** Returns the name in flags, properties and statistics: {@code direct} or {@code jgroups}. */
    @Override
    public String toString() {
        return label;
    }
}
