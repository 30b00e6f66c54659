package io.raftqueue;

/**
 * Thrown when authentication or authorization fails: the client's token is invalid or lacks the permission. The call
 * was not applied. Only a {@link RaftQueueClient} throws this exception.
 */
public final class NotAllowedException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public NotAllowedException(String message) {
        super(Retry.USELESS, ErrorCause.of(ErrorCode.NOT_ALLOWED), message, null);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public NotAllowedException(ErrorCause errorCause, String message) {
        super(Retry.USELESS, errorCause, message, null);
    }
}
