package io.raftqueue;

/**
 * Thrown when settling a delivery whose lease has expired and whose message has since been redelivered, dead-lettered
 * or removed. Nothing was changed. If another consumer now holds the message, it may be processed twice.
 */
public final class StaleDeliveryException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    public StaleDeliveryException(String message) {
        super(Retry.USELESS, message, null);
    }
}
