package io.raftqueue.internal.spi;

/**
 * The state machine's rejection of a numbered request, for which the public API has no exception. Inspecting the queue
 * is no substitute: a retried request needs its original result, and the queue may have changed since.
 */
public final class RefusedRequest extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The reason for the rejection. */
    public enum Reason {
        NO_SUCH_QUEUE,
        LEASED,
        /** The state machine does not know the session, or the result for this request number. */
        SESSION_OVER
    }

    private final Reason reason;

    public RefusedRequest(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
