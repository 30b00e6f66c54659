package io.raftqueue.internal.model.command;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a queued message, and the log location of its body.
 *
 * @param blocked whether it is ready but blocked by another message of its group
 * @param until the cluster time at which its lease or delay expires, or 0 if it has neither
 * @param deliveries its delivery count since it was sent or requeued, excluding released deliveries
 * @param holder the member that last leased it; null if {@code deliveries} is 0
 * @param expires the cluster time at which its TTL elapses, or 0 for never
 * @param errorQueue the body queue that holds its last error text, or 0
 * @param blockedBy the id of the message that it waits for if it is blocked; 0 otherwise, or if that is unknown
 * @param diedAt the cluster time at which it was dead-lettered; 0 if it is not a dead letter, or if that is unknown
 * @param consumer the name of the consumer that holds its lease; null if it is not leased or the consumer gave none
 * @param lostName whether a later message has taken the name in its headers
 */
public record StoredMessage(
        long id,
        long bodyQueue,
        long body,
        StoredState state,
        boolean blocked,
        long until,
        long expires,
        int deliveries,
        @Nullable UUID holder,
        long errorQueue,
        long errorBody,
        long blockedBy,
        long diedAt,
        @Nullable String consumer,
        int priority,
        boolean lostName) {

    /** Creates a ready message that was never delivered. */
    public StoredMessage(long id, long bodyQueue, long body) {
        this(id, bodyQueue, body, StoredState.READY, false, 0, 0, 0, null, 0, 0, 0, 0, null, 0, false);
    }

    /** Returns a copy with the given expiry time. */
    public StoredMessage withExpiry(long end) {
        return end == expires
                ? this
                : new StoredMessage(
                        id,
                        bodyQueue,
                        body,
                        state,
                        blocked,
                        until,
                        end,
                        deliveries,
                        holder,
                        errorQueue,
                        errorBody,
                        blockedBy,
                        diedAt,
                        consumer,
                        priority,
                        lostName);
    }
}
