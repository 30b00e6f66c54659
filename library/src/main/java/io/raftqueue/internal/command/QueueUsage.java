package io.raftqueue.internal.command;

/**
 * What one queue takes of a member's heap and disk. Not replicated: the heap bytes differ between members.
 *
 * @param trackedMessages the number of messages that have a row on the heap
 * @param progressValues how many of them have progress
 * @param messageHeap the heap bytes of its messages, groups, names, tenants, labels and subscriptions
 * @param expiryHeap the part of {@code messageHeap} that the expiry times of its untracked messages take
 * @param keyHeap the heap bytes of its idempotency keys
 * @param outcomeHeap the heap bytes of its outcomes
 * @param disk the approximate log bytes of its messages, dead letters, error texts and results. A message that the
 *     subscribers of a topic share counts for each of them
 * @param resultDisk the part of {@code disk} that its outcomes take
 * @param noteDisk the part of {@code disk} that the error texts and the progress of its messages take
 */
public record QueueUsage(
        int trackedMessages,
        int progressValues,
        long messageHeap,
        long expiryHeap,
        long keyHeap,
        long outcomeHeap,
        long disk,
        long resultDisk,
        long noteDisk) {
    /** Of a queue that does not exist. */
    public static final QueueUsage NONE = new QueueUsage(0, 0, 0, 0, 0, 0, 0, 0, 0);

    /** Adds room for the pages that exist twice while a snapshot is written. */
    public static long withSnapshotAllowance(long heapBytes) {
        return heapBytes + heapBytes / 2;
    }

    /** Returns the heap bytes by which its share is judged. Outcomes do not count, because they yield to messages and keys. */
    public long chargedHeap() {
        return withSnapshotAllowance(messageHeap + keyHeap);
    }

    /** Returns all heap bytes that the node has reserved for its content. */
    public long heap() {
        return chargedHeap() + outcomeHeap;
    }
}
