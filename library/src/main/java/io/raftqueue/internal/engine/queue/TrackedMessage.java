package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A message that is stored individually rather than as part of a range: see {@link QueueData}. This object is a
 * short-lived copy of a row of {@link TrackedMessages}.
 */
final class TrackedMessage {
    /** Where {@link #expirations} stops counting. It is also the mask of their bits. */
    static final int MAX_EXPIRATIONS = Result.Leased.MAX_EXPIRATIONS;

    /** The {@link #maxBytes} of a message that has been tracked since before level 9. */
    static final long UNKNOWN = -1;

    final long id;

    /** The size of the payload. A message that comes from a merged {@link BacklogBucket} has the average. */
    long bytes;

    /** An upper bound on the size of the payload; 0 if {@link #bytes} is one, or {@link #UNKNOWN}. */
    long maxBytes = UNKNOWN;

    /** See {@link BodyQueue#metadataBytes}; an average if {@link #bytes} is one, and 0 before level 9. */
    long metadataBytes;

    long sentAtMillis;

    /** The log location of the body: under the queue's uid, or among the secondary bodies. */
    long bodyQueue;

    long body;

    StoredState state = StoredState.READY;

    /**
     * The cluster time at which the lease or delay expires, or at which the message was dead-lettered. Otherwise 0, as
     * for a message that was dead-lettered before level 7.
     */
    long until;

    /** The cluster time at which the message expires unless it is leased; 0 for never. */
    long expires;

    /** The TTL from the send, restarted by a requeue; 0 for none, -1 to use the queue's setting. */
    long timeToLive = -1;

    /**
     * The {@link Groups#hash} of the message's group, or 0. Messages of a group are delivered one at a time, in order.
     */
    long group;

    /** The number of the message's tenant among the queue's {@link Tenants}. */
    long tenant = Tenants.NONE;

    /** The delivery count since the message was sent or requeued. */
    int deliveries;

    /** The Raft index of the entry that last leased the message, or 0. It identifies that delivery. */
    long entry;

    /** Whether that delivery has ended without a redelivery, because the message was nacked or dead-lettered. */
    boolean fenced;

    /** Whether the message was delivered more than once. */
    boolean redelivered;

    /** How many of its counted deliveries in a row ended because the lease expired. */
    int expirations;

    /** Whether the latest delivery was released, so that the next one is no redelivery. */
    boolean released;

    /** The last id of the {@linkplain LeasedRuns run} of the latest delivery, while that can be settled; otherwise 0. */
    long runEnd;

    /** The member that last leased the message. */
    @Nullable
    UUID holder;

    /** The name of the consumer of that delivery, while it can be settled; null if it gave none. */
    @Nullable
    String consumer;

    /** The number of the last error text among the secondary bodies, or 0. */
    long errorBody;

    int errorBytes;

    /** The number of its progress among the secondary bodies, or 0. A dead letter has none. */
    long progressBody;

    int progressBytes;

    /** Whether it was purged or cancelled while it was leased, so that it must not be redelivered. */
    boolean purged;

    /** Whether it is {@link #purged} by a cancellation. Only then is its holder told: a purge lets running jobs finish. */
    boolean cancelled;

    /** 0 to {@link MessageBody#MAX_PRIORITY}; always 0 in a group. */
    byte priority;

    /** The {@link NameIndex#hash} of the message's name, or null. A dead letter keeps it for a requeue. */
    @Nullable
    UUID name;

    /** Whether another message took its name while it was leased, dead or taken. It has the hash until its lease ends. */
    boolean lostName;

    /** See {@link DeliveryCommand.Lease#epochMillis}; 0 if no lease recorded it. */
    long firstDeliveredAtMillis;

    /** Whether it was ready and not blocked by its group when this copy was read. Set by {@link TrackedMessages}. */
    boolean available;

    TrackedMessage(long id, long bodyQueue, long body, long bytes, long sentAtMillis) {
        this.id = id;
        this.bodyQueue = bodyQueue;
        this.body = body;
        this.bytes = bytes;
        this.sentAtMillis = sentAtMillis;
    }

    TrackedMessage(long id, long bodyQueue, long body, MessageBody content, Rules rules) {
        this(id, bodyQueue, body, 0, 0);
        setContent(content, rules);
    }

    /** Records the exact sizes and the send time of the message's body. */
    void setContent(MessageBody content, Rules rules) {
        bytes = content.size();
        maxBytes = rules.has(Rule.RECORDS_SIZES) ? 0 : UNKNOWN;
        metadataBytes = rules.metadataBytes(content);
        sentAtMillis = content.sentAtMillis();
    }

    /** Returns what the message counts toward the byte limit of a fetch. */
    long fetchBytes() {
        return Math.max(bytes, maxBytes) + progressBytes;
    }

    /** Whether it may have left a range before level 9, so that nothing bounds its size. */
    boolean hasUnboundedSize() {
        return maxBytes == UNKNOWN && group == 0 && priority == 0 && (entry > 0 || fenced);
    }

    /** Returns the message with the lower id, or null if both are null. */
    static @Nullable TrackedMessage older(@Nullable TrackedMessage one, @Nullable TrackedMessage other) {
        return one == null || (other != null && other.id < one.id) ? other : one;
    }

    /** Whether the latest delivery can still be settled, even if its lease has expired. */
    boolean hasOpenDelivery() {
        return entry > 0 && !fenced;
    }

    /** Invalidates the receipt of the latest delivery. */
    void fence() {
        fenced = true;
        runEnd = 0;
        consumer = null;
    }

    /** Whether the TTL has elapsed. An expired message is never delivered, although it may be removed later. */
    boolean hasExpired(long time) {
        return expires > 0 && expires <= time;
    }

    /** Returns what is reported about this message. */
    StoredMessage describe(long blockedBy, long errorQueue) {
        boolean dead = state.isDead();
        return new StoredMessage(
                id,
                bodyQueue,
                body,
                state,
                blockedBy > 0,
                dead ? 0 : until,
                expires,
                deliveries,
                deliveries == 0 ? null : holder,
                errorBody == 0 ? 0 : errorQueue,
                errorBody,
                blockedBy,
                dead ? until : 0,
                state == StoredState.LEASED ? consumer : null,
                priority,
                lostName);
    }
}
