package io.raftqueue;

/**
 * Thrown as backpressure when too many requests are pending on this node, or when the cluster has reached its limit of
 * idempotency keys, delayed messages or dead letters. The call was not applied. Retry with backoff, or use another
 * node.
 */
public final class OverloadedException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public OverloadedException(String message) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.OVERLOADED), message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public OverloadedException(String message, Throwable cause) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.OVERLOADED), message, cause);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public OverloadedException(ErrorCause errorCause, String message) {
        super(Retry.NOT_APPLIED, errorCause, message, null);
    }
}
