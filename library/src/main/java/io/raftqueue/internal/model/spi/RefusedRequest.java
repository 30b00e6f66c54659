package io.raftqueue.internal.model.spi;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import org.jspecify.annotations.Nullable;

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
    private final @Nullable ErrorCause errorCause;

    public RefusedRequest(Reason reason, String message) {
        this(reason, null, message);
    }

    private RefusedRequest(Reason reason, @Nullable ErrorCause errorCause, String message) {
        super(message, null, false, false);
        this.errorCause = errorCause;
        this.reason = reason;
    }

    public static RefusedRequest noSuchQueue(String queue) {
        return new RefusedRequest(
                Reason.NO_SUCH_QUEUE, ErrorCause.of(ErrorCode.NO_SUCH_QUEUE, queue), "there is no queue " + queue);
    }

    /** Returns null if the reason says it all. */
    public @Nullable ErrorCause errorCause() {
        return errorCause;
    }

    public Reason reason() {
        return reason;
    }
}
