package io.raftqueue;

import io.raftqueue.internal.text.TimeLimits;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The end of a delivery, or the extension of its lease.
 *
 * @param kind what happens to the message
 * @param time how long the message waits after a {@link Kind#NACK}, or how long the lease lasts from now after an
 *     {@link Kind#EXTEND}; up to 366 days, null for the queue's settings
 * @param error the reason of a failure or rejection, or null; the message keeps its first 1,024 characters
 */
public record Settlement(
        Kind kind, @Nullable Duration time, @Nullable String error) {
    private static final int LONGEST_ERROR = 1_024;

    /** What happens to the message. */
    public enum Kind {
        /** It was processed, and is removed. */
        ACK,
        /** It failed: it is delivered again after a delay, or becomes a dead letter after too many failures. */
        NACK,
        /** It was not begun: it is ready again at once, and this delivery does not count. */
        RELEASE,
        /** It becomes a dead letter at once. */
        REJECT,
        /** Its worker needs more time: the lease is extended. */
        EXTEND
    }

    /**
     * Shortens the error to 1,024 characters.
     *
     * @throws IllegalArgumentException when the time is negative or longer than 366 days
     */
    public Settlement {
        if (time != null) {
            TimeText.checked(kind == Kind.EXTEND ? "lease" : "delay", time, Duration.ZERO, TimeLimits.LONGEST_DELAY);
        }
        if (error != null && error.length() > LONGEST_ERROR) {
            int end = Character.isHighSurrogate(error.charAt(LONGEST_ERROR - 1)) ? LONGEST_ERROR - 1 : LONGEST_ERROR;
            error = error.substring(0, end);
        }
    }

    /** See {@link Kind#ACK}. */
    public static Settlement ack() {
        return new Settlement(Kind.ACK, null, null);
    }

    /** See {@link Kind#NACK}. The delay is that of the queue's settings, and grows with each failure. */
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

    /** Lets the lease end {@code lease} from now, but never earlier than it would have ended. */
    public static Settlement extend(Duration lease) {
        return new Settlement(Kind.EXTEND, lease, null);
    }
}
