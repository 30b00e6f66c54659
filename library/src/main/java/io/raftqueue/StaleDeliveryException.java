package io.raftqueue;

/**
 * Thrown when settling a delivery whose lease has ended and whose message has since been released, redelivered,
 * dead-lettered or removed. Nothing was changed. If another consumer now holds the message, it may be processed
 * twice. {@link Delivery#progress(Object)} also throws it for a cancelled message, with {@link ErrorCode#CANCELLED}.
 */
public final class StaleDeliveryException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    public StaleDeliveryException(String message) {
        super(Retry.USELESS, ErrorCause.of(ErrorCode.STALE_DELIVERY), message, null);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public StaleDeliveryException(ErrorCause errorCause, String message) {
        super(Retry.USELESS, errorCause, message, null);
    }
}
