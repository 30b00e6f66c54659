package io.raftqueue.internal.spi;

/**
 * Rejects a send whose time to live ends before its delay. The state machine checks this after the idempotency keys,
 * so it also proves that no key was reused.
 */
public final class ExpiresBeforeDeliveryException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    public ExpiresBeforeDeliveryException(String message) {
        super(message);
    }
}
