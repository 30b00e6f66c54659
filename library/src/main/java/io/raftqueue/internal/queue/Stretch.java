package io.raftqueue.internal.queue;

/**
 * Adjacent messages in a {@link Backlog}, for which only totals are kept. If some are removed before the others, each
 * counts as the average.
 */
final class Stretch {
    long count;
    long bytes;

    /** The size of the largest message; not stored at level 1. */
    long largest;

    /** The send time of the first message. */
    long sentAt;

    /** The number of positions that hold no backlog message, and so contribute no bytes. */
    long apart;

    /** Whether messages have been removed from the head; not stored at level 1. */
    boolean cut;

    Stretch(long count, long bytes, long sentAt) {
        this.count = count;
        this.bytes = bytes;
        this.largest = bytes;
        this.sentAt = sentAt;
    }

    /** Whether {@link #largest} cannot be derived from {@link #bytes}. */
    boolean sizesDiffer() {
        return count > 1 || cut;
    }

    /** Returns how many messages are guaranteed to fit in {@code maxBytes}, counting each as the largest. */
    long within(long maxBytes) {
        return largest == 0 ? count : Math.min(count, maxBytes / largest);
    }

    /** Merges the next bucket into this one. */
    void join(Stretch next) {
        count += next.count;
        bytes += next.bytes;
        largest = Math.max(largest, next.largest);
        apart += next.apart;
    }

    /**
     * Removes some, but not all, positions from the head.
     *
     * @param areHoles true if all of them are holes, false if none is
     * @param nextSentAt the send time of the message after this bucket
     */
    void removeHead(long places, boolean ofThoseApart, long sentAtBehind) {
        if (ofThoseApart) {
            apart -= places;
        } else {
            bytes -= share(bytes, places, count - apart);
        }
        sentAt += share(sentAtBehind - sentAt, places, count);
        count -= places;
    }

    /** Removes messages and their bytes, leaving holes. */
    void empty(long messages) {
        bytes -= share(bytes, messages, count - apart);
        apart += messages;
        largest = apart == count ? 0 : largest;
    }

    /** Returns {@code total * count / of} without overflow. */
    private static long share(long total, long count, long of) {
        return Math.floorDiv(total, of) * count + Math.floorMod(total, of) * count / of;
    }
}
