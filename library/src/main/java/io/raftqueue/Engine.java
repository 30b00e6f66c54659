package io.raftqueue;

/**
 * The names that release 0.4.0 has for the {@link Transport}s. They select nothing else: every node runs the protocols
 * of jgroups-raft.
 *
 * @since 0.4.0
 */
public enum Engine {
    /** {@link Transport#DIRECT}. */
    BUILT_IN("built-in", Transport.DIRECT),

    /** {@link Transport#JGROUPS}. */
    JGROUPS_RAFT("jgroups-raft", Transport.JGROUPS);

    private final String label;
    private final Transport transport;

    Engine(String label, Transport transport) {
        this.label = label;
        this.transport = transport;
    }

    /**
     * Returns the transport that this name selects.
     *
     * @since 0.5.0
     */
    public Transport transport() {
        return transport;
    }

    /** Returns the name in flags, properties and statistics: {@code built-in} or {@code jgroups-raft}. */
    @Override
    public String toString() {
        return label;
    }
}
