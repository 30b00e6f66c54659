package io.raftqueue;

/** Thrown when a membership change is rejected. Nothing was changed. */
public final class MembershipException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** The reason for the rejection. */
    public enum Reason {
        /** No node responds at the given address. */
        UNREACHABLE,
        /**
         * The id or address is in use, the node belongs to another cluster, another change is in progress, or the
         * cluster would lose its quorum or its only reachable voter without damaged files.
         */
        CONFLICT,
        /** There is no such member. */
        UNKNOWN_MEMBER
    }

    private final Reason reason;

    public MembershipException(Reason reason, String message) {
        this(
                reason,
                ErrorCause.of(
                        switch (reason) {
                            case UNREACHABLE -> ErrorCode.UNREACHABLE;
                            case CONFLICT -> ErrorCode.CONFLICT;
                            case UNKNOWN_MEMBER -> ErrorCode.NOT_FOUND;
                        }),
                message);
    }

    /**
     * Creates an exception whose {@link #errorCause} is more specific than its reason.
     *
     * @since 0.6.0
     */
    public MembershipException(Reason reason, ErrorCause errorCause, String message) {
        super(Retry.NOT_APPLIED, errorCause, message, null);
        this.reason = reason;
    }

    /** Returns the reason for the rejection. */
    public Reason reason() {
        return reason;
    }
}
