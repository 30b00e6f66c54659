package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.UsagePart;
import java.util.EnumMap;
import java.util.Map;

/**
 * What one queue takes of a member's heap and disk. Not replicated: the heap bytes differ between members.
 *
 * @param trackedMessages the number of messages that have a row on the heap
 * @param progressValues how many of them have progress
 * @param deadLetters how many of them are dead
 * @param messageHeap the heap bytes of its messages, groups, names, tenants, labels and subscriptions
 * @param expiryHeap the part of {@code messageHeap} that the expiry times of its untracked messages take
 * @param labelHeap the part of {@code messageHeap} that its labels and subscriptions take
 * @param keyHeap the heap bytes of its idempotency keys
 * @param outcomeHeap the heap bytes of its outcomes
 * @param disk the approximate log bytes of its messages, dead letters, error texts and results. A message that the
 *     subscribers of a topic share counts for each of them
 * @param deadDisk the part of {@code disk} that its dead letters take, with their error texts
 * @param resultDisk the part of {@code disk} that its outcomes take
 * @param noteDisk the part of {@code disk} that the error texts and the progress of its messages take
 */
public record QueueUsage(
        int trackedMessages,
        int progressValues,
        int deadLetters,
        long messageHeap,
        long expiryHeap,
        long labelHeap,
        long keyHeap,
        long outcomeHeap,
        long disk,
        long deadDisk,
        long resultDisk,
        long noteDisk) {
    /** Of a queue that does not exist. */
    public static final QueueUsage NONE = new QueueUsage(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    /** Adds room for the pages that exist twice while a snapshot is written. */
    public static long withSnapshotAllowance(long heapBytes) {
        return heapBytes + heapBytes / 2;
    }

    /** Returns the heap bytes by which its share is judged. Outcomes do not count, because they yield to messages and keys. */
    public long chargedHeap() {
        return withSnapshotAllowance(messageHeap + keyHeap);
    }

    /** Divides {@code messageHeap} and {@code keyHeap}. Dead letters count by their number, because rows have similar sizes. */
    public Map<UsagePart, Long> heapParts() {
        long messages = messageHeap - labelHeap;
        long dead = messages / Math.max(1, trackedMessages) * deadLetters;
        Map<UsagePart, Long> parts = new EnumMap<>(UsagePart.class);
        parts.put(UsagePart.KEYS, keyHeap);
        parts.put(UsagePart.LABELS, labelHeap);
        parts.put(UsagePart.DEAD_LETTERS, dead);
        parts.put(trackedMessages == 0 ? UsagePart.MESSAGES : UsagePart.TRACKED_MESSAGES, messages - dead);
        return parts;
    }

    /** Returns what keeps the queue from leasing. Its keys do not, because they do not count against its leases. */
    public UsagePart largestPartForLeases() {
        return 2L * deadLetters > trackedMessages ? UsagePart.DEAD_LETTERS : UsagePart.TRACKED_MESSAGES;
    }

    /** Divides {@code disk}. */
    public Map<UsagePart, Long> diskParts() {
        Map<UsagePart, Long> parts = new EnumMap<>(UsagePart.class);
        parts.put(UsagePart.RESULTS, resultDisk);
        parts.put(UsagePart.DEAD_LETTERS, deadDisk);
        parts.put(UsagePart.MESSAGES, disk - resultDisk - deadDisk);
        return parts;
    }

    /** Returns all heap bytes that the node has reserved for its content. */
    public long heap() {
        return chargedHeap() + outcomeHeap;
    }
}
