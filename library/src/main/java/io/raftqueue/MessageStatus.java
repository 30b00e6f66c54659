package io.raftqueue;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A queued message with its state and delivery history.
 *
 * @param message the message, with payload and headers
 * @param state the current state
 * @param deliveryCount how many times it was leased since it was sent or requeued; released deliveries do not count
 * @param heldBy the member that delivered it last, or null if {@code deliveryCount} is 0
 * @param until when its lease or delay expires, by this member's wall clock, or null if it has neither
 * @param error the error reported by its last consumer, or else why it was dead-lettered; null if there is none or the
 *     message has since been requeued
 * @param reason why it was dead-lettered, or null if it is not a dead letter
 * @param <T> the payload type
 */
public record MessageStatus<T>(
        Message<T> message,
        MessageState state,
        int deliveryCount,
        @Nullable String heldBy,
        @Nullable Instant until,
        @Nullable String error,
        @Nullable Reason reason) {

    /** The reason why a message was dead-lettered. */
    public enum Reason {
        /** It reached the queue's delivery limit. An expired lease also counts as a failure. */
        FAILED,
        /** A worker rejected it. */
        REJECTED,
        /** Its time to live (TTL) expired. */
        EXPIRED
    }

    /** Creates the status of a message that is not a dead letter. */
    public MessageStatus(
            Message<T> message,
            MessageState state,
            int deliveryCount,
            @Nullable String heldBy,
            @Nullable Instant until,
            @Nullable String error) {
        this(message, state, deliveryCount, heldBy, until, error, null);
    }
}
