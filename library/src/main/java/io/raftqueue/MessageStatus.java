package io.raftqueue;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A queued message with its state and delivery history.
 *
 * <p>Do not use this type in record patterns: releases add components, and such a pattern then no longer compiles. The
 * constructors and accessors of earlier releases remain.
 *
 * @param message the message, with payload and headers
 * @param state the current state
 * @param deliveryCount how many times it was leased since it was sent or requeued; released deliveries do not count
 * @param heldBy the member that delivered it last, or null if {@code deliveryCount} is 0
 * @param until when its lease or delay expires, by this member's wall clock, or null if it has neither
 * @param error the error reported by its last consumer, or else why it was dead-lettered; null if there is none or the
 *     message has since been requeued
 * @param reason why it was dead-lettered, or null if it is not a dead letter
 * @param diedAt when it was dead-lettered, by this member's wall clock; null if it is not a dead letter, or became one
 *     before all members ran 0.3.0. Since 0.3.0
 * @param blockedBy the id of the message of its group that it waits for, or 0 if it is not a blocked ready message.
 *     Since 0.3.0
 * @param holder the name of the consumer that holds its lease; null if it is not leased or the consumer has no name.
 *     Since 0.3.0
 * @param <T> the payload type
 */
public record MessageStatus<T>(
        Message<T> message,
        MessageState state,
        int deliveryCount,
        @Nullable String heldBy,
        @Nullable Instant until,
        @Nullable String error,
        @Nullable Reason reason,
        @Nullable Instant diedAt,
        long blockedBy,
        @Nullable String holder) {

    /** The reason why a message was dead-lettered. */
    public enum Reason {
        /** It reached the queue's delivery limit. An expired lease also counts as a failure. */
        FAILED,
        /** A worker rejected it. */
        REJECTED,
        /** Its time to live (TTL) expired. */
        EXPIRED
    }

    /** Creates a status without {@code diedAt}, {@code blockedBy} and {@code holder}. */
    public MessageStatus(
            Message<T> message,
            MessageState state,
            int deliveryCount,
            @Nullable String heldBy,
            @Nullable Instant until,
            @Nullable String error,
            @Nullable Reason reason) {
        this(message, state, deliveryCount, heldBy, until, error, reason, null, 0, null);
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
