package io.raftqueue.internal.queue;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A message of a queue, and where the log has its body.
 *
 * @param blocked whether it is ready, but waits for another one of its group
 * @param until cluster time when its lease or delay ends, 0 if it has neither
 * @param deliveries how often it was delivered since it was sent or requeued; released deliveries do not count
 * @param holder the member that leased it last, null if {@code deliveries} is 0
 * @param expires cluster time when its time to live ends, 0 for never
 * @param errorQueue where the log has the text of its last failure; 0 if there is none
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

    /** A ready message that was never delivered. */
    public StoredMessage(long id, long bodyQueue, long body) {
        this(id, bodyQueue, body, StoredState.READY, false, 0, 0, 0, null, 0, 0);
    }

    /** The same, with the end of its time to live. */
    StoredMessage expiring(long end) {
        return end == expires
                ? this
                : new StoredMessage(
                        id, bodyQueue, body, state, blocked, until, end, deliveries, holder, errorQueue, errorBody);
    }

    static StoredMessage of(Tracked message, boolean blocked, long errorQueue) {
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
