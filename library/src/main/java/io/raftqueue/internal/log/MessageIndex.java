package io.raftqueue.internal.log;

import io.raftqueue.internal.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The locations of message bodies, by queue uid and id: an entry and slot, or a record of a {@link CompactedFile}. It
 * also tracks which bodies are still needed. The Raft thread calls the three public methods, in the order in which it
 * applies entries. Any thread may look up messages.
 */
public final class MessageIndex {
    /**
     * The maximum number of messages released per lock acquisition, because the Raft thread may be waiting for the
     * queue's lock.
     */
    private static final int RELEASE_BATCH_SIZE = 1 << 16;

    private final SegmentList segments;
    private final CompactedFiles compacted;
    private final Map<Long, QueueBodies> queues = new ConcurrentHashMap<>();
    /** Confined to the Raft thread. */
    private @Nullable Segment lastStoredIn;

    MessageIndex(SegmentList segments, CompactedFiles compacted) {
        this.segments = segments;
        this.compacted = compacted;
    }

    /**
     * Records that an entry holds these messages, with consecutive ids, in consecutive slots starting at
     * {@code firstSlot}. Several queues may have a message in the same slot, and each counts as one in its segment.
     */
    public void stored(long queueUid, long firstId, int count, long raftIndex, int firstSlot) {
        queues.computeIfAbsent(queueUid, uid -> new QueueBodies(uid, 0, 0, 0))
                .add(firstId, count, raftIndex, firstSlot);
        Segment segment = lastStoredIn;
        if (segment == null || raftIndex < segment.firstIndex() || raftIndex > segment.lastIndex()) {
            segment = segments.containing(raftIndex);
            lastStoredIn = segment;
        }
        if (segment != null) {
            segment.countMessages(count);
        }
    }

    /**
     * Records that the messages left the queue. They stay readable until a later snapshot is published and
     * {@link SegmentedLog#reclaim()} was called twice after that, or once if the disk is nearly full.
     */
    public void removed(long queueUid, long firstId, long count) {
        QueueBodies queue = queues.get(queueUid);
        if (queue != null) {
            queue.remove(firstId, count);
        }
    }

    /** Records that the queue was deleted with its messages. They stay readable as after {@link #removed}. */
    public void dropQueue(long queueUid) {
        QueueBodies queue = queues.get(queueUid);
        if (queue != null) {
            queue.drop();
        }
    }

    /** Returns the queues, in the order of their uids. */
    List<QueueBodies> queues() {
        List<QueueBodies> sorted = new ArrayList<>(queues.values());
        sorted.sort(Comparator.comparingLong(queue -> queue.uid));
        return sorted;
    }

    @Nullable
    QueueBodies queue(long uid) {
        return queues.get(uid);
    }

    /**
     * Resets the index to the queues of a snapshot.
     *
     * @param taken removed messages that are readable too, in the order of their ids
     */
    void reset(List<LiveQueue> live, List<MessageRange> taken) {
        Map<Long, Long> floors = new HashMap<>();
        taken.forEach(range -> floors.putIfAbsent(range.queueUid(), range.firstId()));
        Map<Long, QueueBodies> restored = new HashMap<>();
        for (LiveQueue queue : live) {
            long floor = floors.getOrDefault(queue.uid(), queue.head());
            restored.put(queue.uid(), new QueueBodies(queue.uid(), floor, queue.head(), queue.next()));
        }
        queues.putAll(restored);
        queues.keySet().retainAll(restored.keySet());
    }

    /** Reads stored runs: the number of queues, then uid and runs of each. Skips deleted queues. */
    void restoreRuns(ByteBuffer in) {
        long count = RunList.varint(in);
        for (long i = 0; i < count; i++) {
            long uid = in.getLong();
            QueueBodies queue = queues.get(uid);
            if (queue == null) {
                new RunList().read(in, Long.MAX_VALUE);
            } else {
                queue.restore(in);
            }
        }
        if (in.hasRemaining()) {
            throw new IllegalArgumentException(in.remaining() + " bytes behind the runs");
        }
    }

    /** Throws if restored runs go beyond the snapshot, because new messages could not follow them. */
    void requireRunsWithin(List<LiveQueue> live, long lastEntry) {
        for (LiveQueue queue : live) {
            QueueBodies bodies = queues.get(queue.uid());
            if (bodies != null && !bodies.liesWithin(lastEntry)) {
                throw new IllegalArgumentException("runs of queue " + queue.uid() + " behind its last message");
            }
        }
    }

    /** Writes the runs of these entries, for {@link #restoreRuns}. */
    void writeRuns(WireWriter out, long fromEntry, long toEntry) {
        WireWriter runs = new WireWriter(1024);
        int count = 0;
        for (QueueBodies queue : queues()) {
            long[] ids = queue.idsWithin(fromEntry, toEntry);
            if (ids[0] < ids[1]) {
                runs.putLong(queue.uid);
                queue.copy(ids[0], ids[1]).write(runs);
                count++;
            }
        }
        out.putVarint(count).putBytes(runs.toByteArray());
    }

    /** Returns the current queues, including empty ones, with their waiting messages. */
    List<LiveQueue> live() {
        List<LiveQueue> live = new ArrayList<>();
        for (QueueBodies queue : queues()) {
            LiveQueue current = queue.live();
            if (current != null) {
                live.add(current);
            }
        }
        return live;
    }

    Set<Long> dropped() {
        Set<Long> dropped = new HashSet<>();
        for (QueueBodies queue : queues.values()) {
            if (queue.live() == null) {
                dropped.add(queue.uid);
            }
        }
        return dropped;
    }

    /** Called when the draft is durable. Messages removed before it was created are no longer needed. */
    void onSnapshotPublished(SnapshotDraft draft) {
        for (LiveQueue live : draft.live()) {
            QueueBodies queue = queues.get(live.uid());
            if (queue != null) {
                queue.onHeadPublished(live.head());
            }
        }
        for (long uid : draft.dropped()) {
            QueueBodies queue = queues.get(uid);
            if (queue != null) {
                queue.onDeletionPublished();
            }
        }
    }

    /**
     * Releases the messages that were removed before the snapshot seen by the previous call, except those in
     * {@code read}, and subtracts them from their files' live counts. The cost is proportional to the number of
     * released messages.
     *
     * @param immediately whether to also release messages that were removed before the newest snapshot
     */
    void release(List<MessageRange> read, boolean immediately) {
        Map<Long, List<MessageRange>> byQueue = read.stream().collect(Collectors.groupingBy(MessageRange::queueUid));
        for (QueueBodies queue : List.copyOf(queues.values())) {
            List<MessageRange> wanted = MessageRange.merged(byQueue.getOrDefault(queue.uid, List.of()));
            for (MessageRange range : queue.release(wanted, immediately)) {
                for (long from = range.firstId(); from < range.end(); from += RELEASE_BATCH_SIZE) {
                    countWithin(
                            queue, from, Math.min(range.end(), from + RELEASE_BATCH_SIZE), Segment::releaseMessages);
                }
                for (CompactedFile file : compacted.all()) {
                    file.segment.releaseMessages(file.count(queue.uid, range.firstId(), range.end()));
                }
            }
            if (queue.dropReleased()) {
                queues.remove(queue.uid);
            }
        }
    }

    /** Calls {@code counter} with each segment that holds some of these messages, and their count. */
    private void countWithin(QueueBodies queue, long from, long to, ObjLongConsumer<Segment> counter) {
        @Nullable Segment[] segment = new Segment[1];
        long[] count = new long[1];
        queue.forEachRun(from, to, (firstId, n, entry, slot) -> {
            Segment current = segment[0];
            if (current == null || entry < current.firstIndex() || entry > current.lastIndex()) {
                if (current != null) {
                    counter.accept(current, count[0]);
                }
                segment[0] = segments.containing(entry);
                count[0] = 0;
            }
            count[0] += n;
        });
        Segment last = segment[0];
        if (last != null) {
            counter.accept(last, count[0]);
        }
    }

    /** Counts the readable messages of each file. Call it after recovery. */
    void countReadable() {
        Map<Segment, Long> readable = new HashMap<>();
        for (QueueBodies queue : queues.values()) {
            countWithin(
                    queue, queue.floor(), queue.next(), (segment, count) -> readable.merge(segment, count, Long::sum));
        }
        for (Segment segment : segments.all()) {
            long liveCount = readable.getOrDefault(segment, 0L);
            if (!segment.isSummarized()) {
                segment.countMessages(liveCount - segment.messages());
            }
            segment.releaseMessages(segment.messages() - liveCount);
        }
        for (CompactedFile file : compacted.all()) {
            file.segment.releaseMessages(file.segment.messages() - readable(file));
        }
    }

    private long readable(CompactedFile file) {
        long count = 0;
        for (long uid : file.runs().keySet()) {
            QueueBodies queue = queues.get(uid);
            count += queue == null ? 0 : file.count(uid, queue.floor(), queue.next());
        }
        return count;
    }

    /** Whether any of these messages is retained only because it is being read. */
    boolean isPinned(MessageRange read) {
        QueueBodies queue = queues.get(read.queueUid());
        return queue != null && queue.isPinned(read);
    }

    /** Returns the number of waiting messages of a restored queue whose bodies are missing. */
    long missing(LiveQueue live) {
        QueueBodies queue = queues.get(live.uid());
        RunList inEntries = queue == null ? new RunList() : queue.copy(live.head(), live.next());
        return gaps(live.uid(), inEntries, live.head(), live.next()).count();
    }

    private IdGaps gaps(long uid, RunList inEntries, long fromId, long toId) {
        IdGaps gaps = new IdGaps(fromId, toId);
        gaps.markFound(inEntries);
        for (CompactedFile file : compacted.all()) {
            RunList runs = file.runs().get(uid);
            if (runs != null) {
                gaps.markFound(runs);
            }
        }
        return gaps;
    }

    private List<MessageRange> readable(MessageRange wanted) {
        QueueBodies queue = queues.get(wanted.queueUid());
        if (queue == null) {
            return List.of();
        }
        long from = Math.max(wanted.firstId(), queue.floor());
        long to = Math.min(wanted.end(), queue.next());
        RunList present = new RunList();
        queue.copy(from, to).forEach(from, to, (firstId, count, entry, slot) -> {
            if (segments.containing(entry) != null) {
                present.add(firstId, count, entry, slot);
            }
        });
        return gaps(wanted.queueUid(), present, from, to).between(wanted.queueUid(), from, to);
    }

    boolean contains(MessageRange wanted) {
        return readable(wanted).equals(List.of(wanted));
    }

    /** Returns the wanted messages that are readable and precede their queue's head, in transfer order. */
    List<MessageRange> readableBefore(List<LiveQueue> live, List<MessageRange> wanted) {
        Map<Long, List<MessageRange>> byQueue = wanted.stream().collect(Collectors.groupingBy(MessageRange::queueUid));
        List<MessageRange> found = new ArrayList<>();
        for (LiveQueue queue : live) {
            for (MessageRange range : MessageRange.merged(byQueue.getOrDefault(queue.uid(), List.of()))) {
                long count = Math.min(range.end(), queue.head()) - range.firstId();
                if (count > 0) {
                    found.addAll(readable(new MessageRange(queue.uid(), range.firstId(), count)));
                }
            }
        }
        return found;
    }

    /**
     * Whether a new snapshot would let files be deleted: since the newest one, the head of a queue moved to another
     * segment, or many messages in compacted files were removed.
     */
    boolean muchRemovedSinceSnapshot() {
        long removed = 0;
        long readable = 0;
        for (QueueBodies queue : queues.values()) {
            long removedCount = queue.removedSinceSnapshot();
            Segment previousHeadSegment = removedCount == 0 ? null : segmentOf(queue, queue.head() - removedCount);
            if (previousHeadSegment != null
                    && previousHeadSegment != segments.active()
                    && previousHeadSegment != segmentOf(queue, queue.head())) {
                return true;
            }
            if (previousHeadSegment == null) {
                removed += removedCount;
                readable += queue.readable();
            }
        }
        return removed > 0 && removed >= readable / 8;
    }

    private @Nullable Segment segmentOf(QueueBodies queue, long id) {
        RunList.Location location = queue.locate(id);
        return location == null ? null : segments.containing(location.entry());
    }

    long memoryBytes() {
        return queues.values().stream().mapToLong(QueueBodies::memoryBytes).sum();
    }
}
