package io.raftqueue;

/** Thrown when the queue or its node is closed. The call was not applied. */
public final class ClosedException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public ClosedException(String message) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.CLOSING), message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public ClosedException(String message, Throwable cause) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.CLOSING), message, cause);
    }
}
