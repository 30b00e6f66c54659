package io.raftqueue.internal.remote.client;

import io.raftqueue.internal.remote.ClientFailure;

/** The failure of one attempt to send a request. Another attempt may succeed. */
final class AttemptFailure extends Exception {
    private static final long serialVersionUID = 1L;

    enum Kind {
        /** The server or the network failed, so the client fails over. */
        SERVER,
        /** A node or proxy responded that it cannot execute the request now, so the client fails over. */
        REJECTED,
        /** The server is in another cluster. */
        WRONG_CLUSTER,
        /** A proxy responded with a redirect. */
        REDIRECT,
        /** The server runs a release that does not have this kind of request. */
        UNSUPPORTED,
        /** See {@link ClientFailure.Kind#OUT_OF_ORDER}. */
        OUT_OF_ORDER,
        /** The client ended the attempt. */
        ABORTED
    }

    final Kind kind;

    /** Whether this attempt may have been applied. */
    final boolean outcomeUnknown;

    AttemptFailure(Kind kind, String reason, boolean outcomeUnknown) {
        super(reason, null, false, false);
        this.kind = kind;
        this.outcomeUnknown = outcomeUnknown;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
