package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.log.SnapshotFile.LiveQueue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The locations of the bodies of one queue, and which of them are still needed:
 *
 * <pre>
 * ids   … released …  | floor  readable, removed … | head  waiting … | next
 * </pre>
 *
 * After an installed snapshot, only those removed messages are readable that came with it. Released messages stay
 * pinned while they are being read.
 */
final class QueueBodies {
    final long uid;

    @GuardedBy("this")
    private final RunList runs = new RunList();

    @GuardedBy("this")
    private final RunGroup lastFound = new RunGroup();
    /** The first id of the queue that this log ever held. */
    @GuardedBy("this")
    private long begin;

    @GuardedBy("this")
    private long head;

    @GuardedBy("this")
    private long next;

    @GuardedBy("this")
    private long floor;

    @GuardedBy("this")
    private long pendingFloor;
    /** Ranges below the floor that are being read, ascending. */
    @GuardedBy("this")
    private List<MessageRange> pinned = List.of();

    @GuardedBy("this")
    private long headInSnapshot;

    @GuardedBy("this")
    private boolean dropped;

    QueueBodies(long uid, long floor, long head, long next) {
        this.uid = uid;
        this.begin = head;
        this.head = head;
        this.next = next;
        this.floor = floor;
        this.pendingFloor = floor;
        this.headInSnapshot = head;
    }

    synchronized void add(long firstId, int count, long entry, int slot) {
        if (next == 0) { // a new queue, whose first id need not be 1
            begin = firstId;
            head = firstId;
            floor = firstId;
            pendingFloor = firstId;
            headInSnapshot = firstId;
        }
        runs.add(firstId, count, entry, slot);
        next = firstId + count;
    }

    /** Records that these messages left the queue. They were the oldest, because bodies are released in id order. */
    synchronized void remove(long firstId, long count) {
        head = Math.max(head, firstId + count);
    }

    synchronized void drop() {
        head = Math.max(head, next);
        dropped = true;
    }

    /** Returns the queue's record for a snapshot, or null if it was deleted. */
    synchronized @Nullable LiveQueue live() {
        return dropped ? null : new LiveQueue(uid, head, next);
    }

    synchronized long head() {
        return head;
    }

    synchronized long next() {
        return next;
    }

    synchronized long floor() {
        return floor;
    }

    synchronized void restore(ByteBuffer in) {
        runs.read(in, floor);
    }

    /** Whether all runs end at or before the last message and {@code lastEntry}. */
    synchronized boolean liesWithin(long lastEntry) {
        return runs.isEmpty() || (runs.nextId() <= next && runs.lastEntry() <= lastEntry);
    }

    synchronized void onHeadPublished(long newHead) {
        headInSnapshot = Math.max(headInSnapshot, newHead);
    }

    synchronized long removedSinceSnapshot() {
        return Math.max(0, head - headInSnapshot);
    }

    synchronized long readable() {
        return Math.max(0, next - Math.max(floor, begin));
    }

    /** Called when a snapshot without this deleted queue is published. No restart needs its messages any more. */
    synchronized void onDeletionPublished() {
        headInSnapshot = Long.MAX_VALUE;
    }

    /**
     * Releases and returns the messages that were removed before the snapshot seen by the previous call, except those
     * in {@code read}. {@link #forEachRun} finds them until {@link #dropReleased} is called.
     *
     * @param read messages of this queue that are being read, ascending
     * @param immediately whether to also release messages that were removed before the newest snapshot
     */
    synchronized List<MessageRange> release(List<MessageRange> read, boolean immediately) {
        long newFloor = Math.max(floor, Math.min(immediately ? headInSnapshot : pendingFloor, head));
        pendingFloor = headInSnapshot;
        if (newFloor == floor && pinned.isEmpty()) {
            return List.of();
        }
        List<MessageRange> stillPinned = new ArrayList<>();
        List<MessageRange> released = new ArrayList<>();
        pinned.forEach(range -> range.split(read, stillPinned, released));
        new MessageRange(uid, floor, newFloor - floor).split(read, stillPinned, released);
        pinned = List.copyOf(stillPinned);
        floor = newFloor;
        return released;
    }

    /** Visits the runs with ids in {@code from <= id < to}, including released ones. */
    synchronized void forEachRun(long from, long to, RunList.Visitor visitor) {
        runs.forEach(from, to, visitor);
    }

    /** Drops the locations of released messages. Returns whether nothing is left of the queue. */
    synchronized boolean dropReleased() {
        runs.dropBefore(pinned.isEmpty() ? floor : pinned.get(0).firstId());
        return dropped && pendingFloor == Long.MAX_VALUE && floor >= next && pinned.isEmpty();
    }

    /** Whether any of these messages is retained only because it is being read. */
    synchronized boolean isPinned(MessageRange read) {
        return pinned.stream().anyMatch(range -> read.firstId() < range.end() && read.end() > range.firstId());
    }

    synchronized boolean isReadableWithin(long from, long to) {
        return from < Math.min(to, next)
                && (to > floor || pinned.stream().anyMatch(range -> from < range.end() && to > range.firstId()));
    }

    synchronized boolean isReadable(long id) {
        return id < next
                && (id >= floor || pinned.stream().anyMatch(range -> id >= range.firstId() && id < range.end()));
    }

    synchronized RunList.@Nullable Location locate(long id) {
        return isReadable(id) ? runs.find(id, lastFound) : null;
    }

    /** Returns the first id of the readable messages in these entries, and the id after their last. */
    synchronized long[] idsWithin(long fromEntry, long toEntry) {
        if (runs.isEmpty() || floor >= next) {
            return new long[] {0, 0};
        }
        long first = Math.max(floor, runs.firstIdFrom(fromEntry));
        return new long[] {first, Math.max(first, runs.firstIdFrom(toEntry + 1))};
    }

    synchronized RunList readableWithin(long fromEntry, long toEntry) {
        return runs.isEmpty() ? new RunList() : copy(runs.firstIdFrom(fromEntry), runs.firstIdFrom(toEntry + 1));
    }

    /** Returns the runs of readable messages with ids in {@code from <= id < to}. */
    synchronized RunList copy(long fromId, long toId) {
        RunList copy = new RunList();
        for (MessageRange range : pinned) {
            runs.forEach(Math.max(range.firstId(), fromId), Math.min(range.end(), toId), copy::add);
        }
        runs.forEach(Math.max(floor, fromId), toId, copy::add);
        return copy;
    }

    synchronized long memoryBytes() {
        return runs.memoryBytes();
    }
}
