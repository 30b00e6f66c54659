package io.raftqueue;

import org.jspecify.annotations.Nullable;

/**
 * The base class of this library's exceptions. Messages include the node's state at the time: role, leader, members,
 * commit index and time waited.
 */
public abstract class RaftQueueException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Whether a retry is safe. */
    public enum Retry {
        /** The request was not applied and never will be. Retry once the cause is resolved. */
        NOT_APPLIED,
        /**
         * The request may have been applied, or may still be. Retry only with an idempotency key, or if a duplicate is
         * harmless.
         */
        MAY_HAVE_BEEN_APPLIED,
        /** The failure is permanent: a retry cannot succeed. */
        USELESS
    }

    private final Retry retry;

    /** Null in an exception that a release before 0.6.0 has serialized. */
    private final @Nullable ErrorCause errorCause;

    protected RaftQueueException(Retry retry, String message, @Nullable Throwable cause) {
        this(retry, ErrorCause.of(ErrorCode.OTHER), message, cause);
    }

    RaftQueueException(Retry retry, ErrorCause errorCause, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.errorCause = errorCause;
        this.retry = retry;
    }

    /** Returns whether a retry is safe. */
    public final Retry retry() {
        return retry;
    }

    /**
     * Returns why the request failed, and for which queue or tenant.
     *
     * @since 0.6.0
     */
    public ErrorCause errorCause() {
        return errorCause == null ? ErrorCause.of(ErrorCode.OTHER) : errorCause;
    }
}
