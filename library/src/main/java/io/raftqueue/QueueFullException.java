package io.raftqueue;

/**
 * Thrown when the queue has reached its message or byte limit, or the cluster has reached its queue limit. Nothing was
 * stored.
 */
public final class QueueFullException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public QueueFullException(String message) {
        super(Retry.NOT_APPLIED, message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public QueueFullException(String message, Throwable cause) {
        super(Retry.NOT_APPLIED, message, cause);
    }
}
