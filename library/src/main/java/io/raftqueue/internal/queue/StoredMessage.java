package io.raftqueue.internal.queue;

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
        long errorBody) {

    /** Creates a ready message that was never delivered. */
    public StoredMessage(long id, long bodyQueue, long body) {
        this(id, bodyQueue, body, StoredState.READY, false, 0, 0, 0, null, 0, 0);
    }

    /** Returns a copy with the given expiry time. */
    StoredMessage withExpiry(long end) {
        return end == expires
                ? this
                : new StoredMessage(
                        id, bodyQueue, body, state, blocked, until, end, deliveries, holder, errorQueue, errorBody);
    }

    static StoredMessage of(TrackedMessage message, boolean blocked, long errorQueue) {
        return new StoredMessage(
                message.id,
                message.bodyQueue,
                message.body,
                message.state,
                blocked,
                message.until,
                message.expires,
                message.deliveries,
                message.deliveries == 0 ? null : message.holder,
                message.errorBody == 0 ? 0 : errorQueue,
                message.errorBody);
    }
}
