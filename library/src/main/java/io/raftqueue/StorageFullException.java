package io.raftqueue;

/**
 * Thrown when disk space is low. Nothing was stored. Takes, leases, acks and purges continue to work, except on a node
 * whose disk is completely full.
 */
public final class StorageFullException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public StorageFullException(String message) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.STORAGE_FULL), message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public StorageFullException(String message, Throwable cause) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.STORAGE_FULL), message, cause);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public StorageFullException(ErrorCause errorCause, String message) {
        super(Retry.NOT_APPLIED, errorCause, message, null);
    }
}
