package io.raftqueue;

/**
 * Thrown when a call times out without a response, or a client cannot verify a rejection that came through a proxy.
 * The request may have been applied, or may still be applied later.
 */
public final class OutcomeUnknownException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public OutcomeUnknownException(String message) {
        super(Retry.MAY_HAVE_BEEN_APPLIED, ErrorCause.of(ErrorCode.OUTCOME_UNKNOWN), message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public OutcomeUnknownException(String message, Throwable cause) {
        super(Retry.MAY_HAVE_BEEN_APPLIED, ErrorCause.of(ErrorCode.OUTCOME_UNKNOWN), message, cause);
    }
}
