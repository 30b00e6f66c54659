package io.raftqueue;

/** Thrown when a message or batch exceeds the size limit configured on the node's builder. Nothing was sent. */
public final class MessageTooLargeException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public MessageTooLargeException(String message) {
        super(Retry.USELESS, ErrorCause.of(ErrorCode.TOO_LARGE), message, null);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public MessageTooLargeException(ErrorCause errorCause, String message) {
        super(Retry.USELESS, errorCause, message, null);
    }
}
