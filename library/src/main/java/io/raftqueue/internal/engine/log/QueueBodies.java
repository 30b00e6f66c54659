package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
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
 *
 * <p>The locations since the last snapshot are in memory. For each older readable message, the {@link Extents} name the
 * file whose {@link RunTable} has it.
 */
final class QueueBodies {
    /** The memory of a queue without its locations, including its records in the index and in the newest snapshot. */
    private static final int OVERHEAD = 360;

    /** The memory of {@link Unstored} without its packed runs. */
    private static final int UNSTORED_OVERHEAD = 336;

    /** The memory of all queues. */
    static final class Account {
        /** The packed runs that the next snapshot moves to disk. */
        final AtomicLong unstored = new AtomicLong();

        final AtomicLong other = new AtomicLong();
    }

    /** A group of runs in a file. It is never changed. */
    record StoredGroup(Segment file, RunGroup runs) {}

    /** The locations that are in no file yet. */
    private record Unstored(long firstId, RunList runs, RunGroup lastFound) {}

    final long uid;

    /** The result of the last lookup in a file. The next message is usually in the same group. */
    volatile @Nullable StoredGroup lastFound;

    private final Account account;

    @GuardedBy("this")
    private @Nullable Unstored unstored;

    @GuardedBy("this")
    private final Extents extents = new Extents();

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

    QueueBodies(long uid, long floor, long head, long next, Account account) {
        this.uid = uid;
        this.account = account;
        this.head = head;
        this.next = next;
        this.floor = floor;
        this.pendingFloor = floor;
        this.headInSnapshot = head;
        account.other.addAndGet(OVERHEAD);
    }

    synchronized void add(long firstId, int count, long entry, int slot) {
        if (firstId < next) {
            throw new IllegalArgumentException(
                    "message " + firstId + " of queue " + uid + " cannot follow message " + (next - 1));
        }
        if (next == 0) { // a new queue, whose first id need not be 1
            head = firstId;
            floor = firstId;
            pendingFloor = firstId;
            headInSnapshot = firstId;
        }
        Unstored newest = unstored;
        if (newest == null) {
            newest = new Unstored(firstId, new RunList(), new RunGroup());
            replaceUnstored(newest);
        }
        long before = newest.runs.memoryBytes();
        newest.runs.add(firstId, count, entry, slot);
        if (newest.runs.memoryBytes() != before) {
            account.unstored.addAndGet(newest.runs.memoryBytes() - before);
        }
        next = firstId + count;
    }

    @GuardedBy("this")
    private void replaceUnstored(@Nullable Unstored replacement) {
        count(unstored, -1);
        count(replacement, 1);
        unstored = replacement;
    }

    private void count(@Nullable Unstored locations, int sign) {
        if (locations != null) {
            account.other.addAndGet((long) sign * UNSTORED_OVERHEAD);
            account.unstored.addAndGet(sign * locations.runs.memoryBytes());
        }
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

    synchronized void onHeadPublished(long newHead) {
        headInSnapshot = Math.max(headInSnapshot, newHead);
    }

    synchronized long removedSinceSnapshot() {
        return Math.max(0, head - headInSnapshot);
    }

    /** Called when a snapshot without this deleted queue is published. No restart needs its messages any more. */
    synchronized void onDeletionPublished() {
        headInSnapshot = Long.MAX_VALUE;
    }

    /**
     * Releases and returns the messages that were removed before the snapshot seen by the previous call, except those
     * in {@code read}. The caller removes them from their files with {@link #assign}.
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

    /** Whether nothing is left of a deleted queue. */
    synchronized boolean isGone() {
        return dropped && pendingFloor == Long.MAX_VALUE && floor >= next && pinned.isEmpty();
    }

    /** Removes this queue from the account. */
    synchronized void discard() {
        count(unstored, -1);
        account.other.addAndGet(-OVERHEAD - extents.memoryBytes());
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

    /** Returns the readable messages with {@code from <= id < to}, in order. */
    synchronized List<MessageRange> readableWithin(long from, long to) {
        List<MessageRange> found = new ArrayList<>(1);
        for (MessageRange range : pinned) {
            addRange(Math.max(from, range.firstId()), Math.min(to, range.end()), found);
        }
        addRange(Math.max(from, floor), Math.min(to, next), found);
        return found;
    }

    /** Returns the messages with {@code from <= id < to} whose locations are known, in order. */
    List<MessageRange> locatedWithin(long from, long to) {
        return locatedWithin(from, to, file -> true);
    }

    /** Like {@link #locatedWithin(long, long)}, but of the files only those with the selected numbers count. */
    synchronized List<MessageRange> locatedWithin(long from, long to, LongPredicate files) {
        List<MessageRange> found = new ArrayList<>();
        for (Extents.Extent extent : extents.within(from, to)) {
            if (files.test(extent.file())) {
                addRange(extent.from(), extent.to(), found);
            }
        }
        if (unstored != null) {
            addRange(Math.max(from, unstored.firstId), Math.min(to, next), found);
        }
        return MessageRange.merged(found);
    }

    private void addRange(long from, long to, List<MessageRange> ranges) {
        if (from < to) {
            ranges.add(new MessageRange(uid, from, to - from));
        }
    }

    /** See {@link Extents#put}. */
    synchronized List<Extents.Extent> assign(MessageRange messages, long file) {
        long before = extents.memoryBytes();
        List<Extents.Extent> previous = extents.put(messages.firstId(), messages.end(), file);
        account.other.addAndGet(extents.memoryBytes() - before);
        lastFound = null;
        return previous;
    }

    synchronized List<Extents.Extent> extentsWithin(long from, long to) {
        return extents.within(from, to);
    }

    synchronized long fileOf(long id) {
        return extents.fileOf(id);
    }

    /** Returns the location of a message if it is in memory. */
    synchronized RunList.@Nullable Location locateUnstored(long id) {
        return unstored == null || id < unstored.firstId ? null : unstored.runs.find(id, unstored.lastFound);
    }

    /** Whether locations in the entries {@code from <= entry <= to} are in memory. */
    synchronized boolean hasUnstored(long from, long to) {
        return unstored != null && unstored.runs.firstIdFrom(from) < unstored.runs.firstIdFrom(to + 1);
    }

    /** Appends the locations in memory of the entries {@code from <= entry <= to}, unless the list has them. */
    synchronized void copyUnstored(long from, long to, RunList target) {
        if (unstored != null) {
            RunList runs = unstored.runs;
            runs.forEach(Math.max(target.nextId(), runs.firstIdFrom(from)), runs.firstIdFrom(to + 1), target::add);
        }
    }

    /** Frees the locations up to this entry, which are in files now. */
    synchronized void dropUnstored(long lastEntry) {
        Unstored old = unstored;
        long firstId = old == null ? 0 : old.runs.firstIdFrom(lastEntry + 1);
        if (old != null && firstId > old.firstId) {
            RunList rest = new RunList();
            old.runs.forEach(firstId, next, rest::add);
            replaceUnstored(rest.isEmpty() ? null : new Unstored(firstId, rest, new RunGroup()));
        }
    }
}
