package io.raftqueue;

/**
 * Thrown when the node has stopped after a fatal error: an I/O error or a corrupt log, as given by the cause. The call
 * was not applied.
 */
public final class NodeFailedException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public NodeFailedException(String message) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.NODE_FAILED), message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public NodeFailedException(String message, Throwable cause) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.NODE_FAILED), message, cause);
    }
}
