package io.raftqueue;

/**
 * What a send did with one message: see {@link RaftQueue#submit}.
 *
 * @param id the id of the new message or, if nothing was stored, of the earlier message that stands for it. A topic
 *     issues a new id for every send but a duplicate, and the other ids may be those of a subscriber
 * @param status whether the message was stored, and if not, why
 * @param replacedId the id of the waiting message that it replaced, or 0
 * @param leasedId the id of a message with the same name that is leased and was therefore left alone, or 0. Always 0
 *     for a duplicate
 * @since 0.3.0
 */
public record SendResult(long id, Status status, long replacedId, long leasedId) {
    /** Whether a message was stored. */
    public enum Status {
        /** It was stored, or a topic has accepted it, even if no subscriber matched or had room for it. */
        STORED,
        /** It was stored, and the waiting message with its name was removed. */
        REPLACED,
        /** Nothing was stored, because a message with its name is waiting; see {@link SendOptions#keepExisting()}. */
        KEPT,
        /**
         * Nothing was stored, because its idempotency key is known. The earlier message may have been processed or
         * deleted since.
         */
        DUPLICATE
    }

    /** Returns whether this send added a message to the queue, or published it to a topic. */
    public boolean stored() {
        return status == Status.STORED || status == Status.REPLACED;
    }
}
