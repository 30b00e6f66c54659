package io.raftqueue.internal.queue;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A message that is kept by itself, not as one of a range: see {@link Queue}. Only {@link TrackedMessages} changes its
 * state.
 */
final class Tracked {
    final long id;
    final long bytes;
    final long sentAtMillis;

    /** Where the log has its body: under the queue's uid, or among the bodies that came later than their messages. */
    long bodyQueue;

    long body;

    StoredState state = StoredState.READY;

    /** Cluster time when its lease or its delay ends; 0 if it has neither. */
    long until;

    /** Cluster time when it expires unless it is leased then; 0 for never. */
    long expires;

    /** How long it may live from its send, and anew from a requeue; 0 for ever, -1 as the queue's setting says. */
    long timeToLive = -1;

    /**
     * The {@link Group#mark} of its group, 0 if it has none. Messages of a group are delivered one at a time, in order.
     */
    long group;

    /** How often it was delivered since it was sent or requeued. */
    int deliveries;

    /** The Raft index of the entry that leased it last, 0 if none did. It identifies that delivery. */
    long entry;

    /** That delivery has ended, though the message was not delivered again: it was nacked, or became a dead letter. */
    boolean fenced;

    /** It was delivered more than once. */
    boolean again;

    /** The member that leased it last. */
    @Nullable
    UUID holder;

    /** Where the log has the text of its last failure, among the bodies that came later; 0 if there is none. */
    long errorBody;

    long errorBytes;

    /** Its queue was purged while it was leased: it is not delivered again. */
    boolean purged;

    Tracked(long id, long bodyQueue, long body, long bytes, long sentAtMillis) {
        this.id = id;
        this.bodyQueue = bodyQueue;
        this.body = body;
        this.bytes = bytes;
        this.sentAtMillis = sentAtMillis;
    }

    /** Whether its time to live is over: then nobody receives it, though it is removed later. */
    boolean hasExpired(long time) {
        return expires > 0 && expires <= time;
    }
}
