package io.raftqueue;

import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a delivery, or an extension of its lease.
 *
 * @param kind what happens to the message
 * @param time the redelivery delay for {@link Kind#NACK}, or the new lease duration from now for {@link Kind#EXTEND};
 *     at most 366 days, or null for the queue's settings
 * @param error the reason for a failure or rejection, or null; at most 1,024 characters are stored with the message
 */
public record Settlement(
        Kind kind, @Nullable Duration time, @Nullable String error) {

    /** What happens to the message. */
    public enum Kind {
        /** Processing succeeded, and the message is removed. */
        ACK,
        /** Processing failed. The message is redelivered after a backoff, or dead-lettered at the delivery limit. */
        NACK,
        /** Processing did not start. The message is ready again immediately, and this delivery is not counted. */
        RELEASE,
        /** The message is dead-lettered immediately. */
        REJECT,
        /** The consumer needs more time, and the lease is extended. */
        EXTEND
    }

    /**
     * Shortens the error to 1,024 characters. Stack frames are dropped first, so that exceptions and their causes remain.
     *
     * @throws IllegalArgumentException if the time is negative or longer than 366 days
     */
    public Settlement {
        if (time != null) {
            TimeText.checked(kind == Kind.EXTEND ? "lease" : "delay", time, Duration.ZERO, TimeLimits.MAX_DELAY);
        }
        error = error == null ? null : ErrorText.shorten(error);
    }

    /** See {@link Kind#ACK}. */
    public static Settlement ack() {
        return new Settlement(Kind.ACK, null, null);
    }

    /** See {@link Kind#NACK}. Uses the queue's exponential backoff. */
    public static Settlement nack(@Nullable String error) {
        return new Settlement(Kind.NACK, null, error);
    }

    /** See {@link Kind#NACK}, with this delay. */
    public static Settlement nack(Duration delay, @Nullable String error) {
        return new Settlement(Kind.NACK, delay, error);
    }

    /** See {@link Kind#RELEASE}. */
    public static Settlement release() {
        return new Settlement(Kind.RELEASE, null, null);
    }

    /** See {@link Kind#REJECT}. */
    public static Settlement reject(@Nullable String reason) {
        return new Settlement(Kind.REJECT, null, reason);
    }

    /** Extends the lease to expire {@code lease} from now. Never shortens the lease. */
    public static Settlement extend(Duration lease) {
        return new Settlement(Kind.EXTEND, lease, null);
    }
}
