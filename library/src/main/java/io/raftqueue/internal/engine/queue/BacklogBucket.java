package io.raftqueue.internal.engine.queue;

/**
 * Adjacent messages in a {@link Backlog}, for which only totals are kept. If some are removed before the others, each
 * counts as the average.
 */
final class BacklogBucket {
    /** The stored size from which a message is large. */
    static final int LARGE_BYTES = 16 << 10;

    long count;
    long bytes;

    /** See {@link BodyQueue#metadataBytes}; 0 before level 9. */
    long metadataBytes;

    /** The size of the largest message; not stored at level 1. */
    long maxMessageBytes;

    /** The send time of the first message. */
    long sentAt;

    /** The number of positions that hold no backlog message, and so contribute no bytes. */
    long holes;

    /** Whether messages have been removed from the head; not stored at level 1. */
    boolean partial;

    BacklogBucket(long count, long bytes, long sentAt) {
        this.count = count;
        this.bytes = bytes;
        this.maxMessageBytes = bytes;
        this.sentAt = sentAt;
    }

    /** Whether {@link #maxMessageBytes} cannot be derived from {@link #bytes}. */
    boolean sizesDiffer() {
        return count > 1 || partial;
    }

    /** Whether this is one large message, whose size is still exact. */
    boolean isLarge() {
        return !sizesDiffer() && bytes + metadataBytes >= LARGE_BYTES;
    }

    /** Returns how many messages are guaranteed to fit in {@code maxBytes}, counting each as the largest. */
    long countFitting(long maxBytes) {
        return maxMessageBytes == 0 ? count : Math.min(count, maxBytes / maxMessageBytes);
    }

    /** Merges the next bucket into this one. */
    void merge(BacklogBucket next) {
        count += next.count;
        bytes += next.bytes;
        metadataBytes += next.metadataBytes;
        maxMessageBytes = Math.max(maxMessageBytes, next.maxMessageBytes);
        holes += next.holes;
    }

    /**
     * Removes some, but not all, positions from the head.
     *
     * @param areHoles true if all of them are holes, false if none is
     * @param nextSentAt the send time of the message after this bucket
     */
    void removeHead(long positions, boolean areHoles, long nextSentAt) {
        if (areHoles) {
            holes -= positions;
        } else {
            removeShare(positions);
        }
        sentAt += share(nextSentAt - sentAt, positions, count);
        count -= positions;
    }

    /** Removes messages and their bytes, leaving holes. */
    void removeLeavingHoles(long messages) {
        removeShare(messages);
        holes += messages;
        maxMessageBytes = holes == count ? 0 : maxMessageBytes;
    }

    private void removeShare(long messages) {
        bytes -= share(bytes, messages, count - holes);
        metadataBytes -= share(metadataBytes, messages, count - holes);
    }

    /** Returns {@code total * count / of} without overflow. */
    private static long share(long total, long count, long of) {
        return Math.floorDiv(total, of) * count + Math.floorMod(total, of) * count / of;
    }
}
