package io.raftqueue;

import org.jspecify.annotations.Nullable;

/**
 * The call was not applied because the cluster was unavailable to it. A retry is safe. A missing leader is only the most
 * common cause; {@link #errorCause} and the message name the actual one:
 *
 * <ul>
 *   <li>There was no leader, or no majority, before the timeout.
 *   <li>This node did not get to the call in time: its disk hangs, or it gets no CPU time. Try another node.
 *   <li>This node was removed from the cluster. Use another node.
 *   <li>The call needs a feature that a member may not support, because it runs an older release or has not reported its
 *       version. Upgrade or start that member.
 *   <li>A {@link RaftQueueClient} reached no server that could serve it.
 *   <li>{@link QueueProvider#awaitReady} timed out.
 * </ul>
 */
public final class NoLeaderException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with the given detail message. */
    public NoLeaderException(String message) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.NO_LEADER), message, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public NoLeaderException(String message, Throwable cause) {
        super(Retry.NOT_APPLIED, ErrorCause.of(ErrorCode.NO_LEADER), message, cause);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public NoLeaderException(ErrorCause errorCause, String message) {
        super(Retry.NOT_APPLIED, errorCause, message, null);
    }

    /**
     * Creates an exception with the given {@link #errorCause}, detail message and underlying failure.
     *
     * @since 0.6.0
     */
    public NoLeaderException(ErrorCause errorCause, String message, @Nullable Throwable cause) {
        super(Retry.NOT_APPLIED, errorCause, message, cause);
    }
}
