package io.raftqueue.internal.engine.consensus;

/** Thrown when a configuration change is rejected. Nothing has changed. */
public final class ConfigurationRejectedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The reason for the rejection. */
    public enum Reason {
        NOT_LEADER,
        /** This term's no-op is not committed yet (Ongaro's correction of single-server changes): try again soon. */
        NOT_YET_SERVING,
        /** The previous change is not committed yet: try again soon. */
        CHANGE_RUNNING,
        /** More than one voter would be added or removed at once (thesis 4.1). */
        NOT_SINGLE_STEP,
        /** There would be no voter, two voters would share an id, or the cluster id is wrong. */
        INVALID,
        /** The new voter is unresponsive or far behind, and would delay commits. */
        NOT_CAUGHT_UP,
        /** The live voters would not form a quorum in the new configuration. */
        WOULD_LOSE_MAJORITY,
        /** The leader's disk is full. */
        DISK_FULL
    }

    private final Reason reason;

    ConfigurationRejectedException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
