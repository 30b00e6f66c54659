package io.raftqueue;

/**
 * Thrown when an idempotency key was already used for a message with different content, or when a delivery was already
 * acknowledged with different sends. Nothing was sent.
 */
public final class KeyReusedException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    public KeyReusedException(String message) {
        super(Retry.USELESS, ErrorCause.of(ErrorCode.KEY_REUSED), message, null);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public KeyReusedException(ErrorCause errorCause, String message) {
        super(Retry.USELESS, errorCause, message, null);
    }
}
