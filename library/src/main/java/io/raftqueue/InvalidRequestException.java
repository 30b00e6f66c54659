package io.raftqueue;

/**
 * Thrown when an argument does not fit the state or the settings of a queue, such as a subscription that could form a cycle.
 * Nothing was changed, and a retry fails until that state changes.
 *
 * @since 0.6.0
 */
public final class InvalidRequestException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final ErrorCause errorCause;

    /** Creates an exception with the given cause and detail message. */
    public InvalidRequestException(ErrorCause errorCause, String message) {
        super(message);
        this.errorCause = errorCause;
    }

    /** Returns why the request was refused, and for which queue. */
    public ErrorCause errorCause() {
        return errorCause;
    }
}
