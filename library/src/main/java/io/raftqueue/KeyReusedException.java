package io.raftqueue;

/**
 * Thrown when an idempotency key was already used for a message with different content, or when a delivery was already
 * acknowledged with different sends. Nothing was sent.
 */
public final class KeyReusedException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    public KeyReusedException(String message) {
        super(Retry.USELESS, message, null);
    }
}
