package io.raftqueue.internal.spi;

/**
 * The state's answer to a numbered request, where the API has no word for it. A look at the queue cannot replace it: a repeated
 * request needs its first answer, and the queue may have changed since.
 */
public final class RefusedRequest extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** What was in the way. */
    public enum Why {
        NO_SUCH_QUEUE,
        LEASED,
        /** The state does not know the session, or the answer to this number. */
        SESSION_OVER
    }

    private final Why why;

    public RefusedRequest(Why why, String message) {
        super(message, null, false, false);
        this.why = why;
    }

    public Why why() {
        return why;
    }
}
