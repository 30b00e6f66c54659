package io.raftqueue.internal.client;

import io.raftqueue.ErrorCode;
import io.raftqueue.internal.model.protocol.ClientFailure;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The failure of one attempt to send a request. Another attempt may succeed. */
final class AttemptFailure extends Exception {
    private static final long serialVersionUID = 1L;

    /** Other codes would mislead: a server that is closing, for example, does not mean that the client is closed. */
    private static final Set<ErrorCode> PASSED_ON = Set.of(
            ErrorCode.TOO_OFTEN,
            ErrorCode.OVERLOADED,
            ErrorCode.TOO_MANY_WAITS,
            ErrorCode.UPGRADE_REQUIRED,
            ErrorCode.STALLED,
            ErrorCode.REMOVED);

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

    /** The code for the calls that time out after this failure without having been applied. */
    final ErrorCode code;

    AttemptFailure(Kind kind, String reason, boolean outcomeUnknown) {
        this(kind, null, reason, outcomeUnknown);
    }

    /** @param reported the code in the server's response, if it had one */
    AttemptFailure(Kind kind, @Nullable ErrorCode reported, String reason, boolean outcomeUnknown) {
        super(reason, null, false, false);
        this.code = reported != null && PASSED_ON.contains(reported) ? reported : ErrorCode.NO_LEADER;
        this.kind = kind;
        this.outcomeUnknown = outcomeUnknown;
    }

    String reason() {
        return String.valueOf(getMessage());
    }
}
