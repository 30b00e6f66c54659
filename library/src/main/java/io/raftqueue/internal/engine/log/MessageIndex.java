package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The locations of message bodies, by queue uid and id: an entry and slot, or a record of a {@link CompactedFile}. It
 * also tracks which bodies are still needed. The Raft thread calls the three public methods, in the order in which it
 * applies entries. Any thread may look up messages. All other changes hold {@link SnapshotStore#publishing}.
 *
 * <p>Each snapshot moves the newest locations from the heap to a {@link RunTable}. From then on, each readable message is
 * assigned to exactly one file, even if a crash has left it in two, and counts among that file's live messages.
 */
public final class MessageIndex {
    /** The memory of a file, without the marks of its runs. */
    private static final int FILE_OVERHEAD = 1_280;

    /**
     * The location of a body.
     *
     * @param file null for an entry since the last snapshot
     * @param adjacent how many messages from this one on are known to be in consecutive slots
     */
    record Place(@Nullable Segment file, RunList.Location location, int adjacent) {
        boolean isInLog() {
            return file == null || !file.compacted;
        }
    }

    private final SegmentList segments;
    private final QueueBodies.Account account = new QueueBodies.Account();

    /** The files that have a {@link RunTable}, by {@link #numberOf}. */
    private final Map<Long, Segment> files = new ConcurrentHashMap<>();

    private volatile long filesMemory;
    private final Map<Long, QueueBodies> queues = new ConcurrentHashMap<>();
    /** Confined to the Raft thread. */
    private @Nullable Segment lastStoredIn;

    MessageIndex(SegmentList segments) {
        this.segments = segments;
    }

    /**
     * Records that an entry holds these messages, with consecutive ids, in consecutive slots starting at
     * {@code firstSlot}. Several queues may have a message in the same slot, and each counts as one in its segment.
     */
    public void stored(long queueUid, long firstId, int count, long raftIndex, int firstSlot) {
        queues.computeIfAbsent(queueUid, uid -> new QueueBodies(uid, 0, 0, 0, account))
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
    private List<QueueBodies> queues() {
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
     * @param holders the files with their messages. If several have a message, it is read from the last
     */
    void reset(List<LiveQueue> live, List<MessageRange> taken, List<Segment> holders) throws IOException {
        Map<Long, Long> floors = new HashMap<>();
        taken.forEach(range -> floors.putIfAbsent(range.queueUid(), range.firstId()));
        Map<Long, QueueBodies> restored = new HashMap<>();
        for (LiveQueue queue : live) {
            long floor = floors.getOrDefault(queue.uid(), queue.head());
            restored.put(queue.uid(), new QueueBodies(queue.uid(), floor, queue.head(), queue.next(), account));
        }
        for (Segment file : holders) {
            assign(file, restored);
        }
        queues.values().forEach(QueueBodies::discard);
        queues.putAll(restored);
        queues.keySet().retainAll(restored.keySet());
        countFiles();
    }

    private static long numberOf(Segment file) {
        return 2 * file.sequence + (file.compacted ? 1 : 0);
    }

    /** Returns the {@link RunTable} of a segment's entries up to this one. Only one queue's runs are in memory at a time. */
    EncodedState encodeRuns(Segment segment, long lastEntry) throws IOException {
        Set<QueueBodies> stored = new HashSet<>();
        if (segment.hasRuns()) {
            segment.runs().forEachRange(range -> {
                QueueBodies queue = queues.get(range.queueUid());
                if (queue != null && queue.isReadableWithin(range.firstId(), range.end())) {
                    stored.add(queue);
                }
            });
        }
        return sink -> WireWriter.writeChunked(out -> writeRuns(out, segment, stored, lastEntry), sink);
    }

    /** @param stored the queues that have readable messages in the segment's current table */
    private void writeRuns(WireWriter out, Segment segment, Set<QueueBodies> stored, long lastEntry) {
        List<QueueBodies> present = queues();
        present.removeIf(queue -> !stored.contains(queue) && !queue.hasUnstored(segment.firstIndex(), lastEntry));
        out.putVarint(present.size());
        for (QueueBodies queue : present) {
            RunList runs = new RunList();
            if (stored.contains(queue)) {
                for (MessageRange range : queue.readableWithin(0, Long.MAX_VALUE)) {
                    segment.runs().forEach(queue.uid, range.firstId(), range.end(), runs::add);
                }
            }
            queue.copyUnstored(segment.firstIndex(), lastEntry, runs);
            runs.write(out.putLong(queue.uid));
        }
    }

    /** Switches to the durable result of {@link #encodeRuns}. Concurrent readers find each message at every step. */
    void onRunsStored(Segment segment, RunTable table, long lastEntry) throws IOException {
        segment.replaceRuns(table);
        assign(segment);
        queues.values().forEach(queue -> queue.dropUnstored(lastEntry));
    }

    /** Makes a durable file the source of all its readable messages. */
    void assign(Segment file) throws IOException {
        assign(file, queues);
        countFiles();
    }

    private void assign(Segment file, Map<Long, QueueBodies> owners) throws IOException {
        files.put(numberOf(file), file);
        try {
            file.runs().forEachRange(stored -> {
                QueueBodies queue = owners.get(stored.queueUid());
                if (queue == null) {
                    return;
                }
                if (!file.compacted && stored.end() > queue.next()) { // new messages could not follow them
                    throw new IllegalArgumentException("runs of queue " + queue.uid + " behind its last message");
                }
                for (MessageRange range : queue.readableWithin(stored.firstId(), stored.end())) {
                    file.countLive(range.count());
                    subtract(queue.assign(range, numberOf(file)));
                }
            });
        } catch (MissingBodiesException unreadable) { // fatal, because only some of its messages are assigned
            throw new IOException(unreadable.getMessage(), unreadable);
        }
    }

    private void subtract(List<Extents.Extent> extents) {
        for (Extents.Extent extent : extents) {
            Objects.requireNonNull(files.get(extent.file())).countLive(extent.from() - extent.to());
        }
    }

    /** Forgets deleted files, and updates the memory of the others. */
    private void countFiles() {
        files.values().removeIf(Segment::isClosed);
        filesMemory = files.values().stream()
                .mapToLong(file -> FILE_OVERHEAD + file.runs().memoryBytes())
                .sum();
    }

    /**
     * Returns the location of a readable message, or null if it has none.
     *
     * @param mayBlock if false, null is also returned in place of a read from the disk
     */
    @Nullable
    Place locate(QueueBodies queue, long id, boolean mayBlock) {
        RunList.Location location = queue.locateUnstored(id);
        if (location != null) {
            return new Place(null, location, 1);
        }
        QueueBodies.StoredGroup found = queue.lastFound;
        if (found == null
                || !found.runs().contains(id)
                || found.file().liveMessages() == 0
                || found.file().damaged) { // a repair moves only some messages of a file
            found = find(queue, id, mayBlock);
            queue.lastFound = found;
        }
        if (found == null) {
            return null;
        }
        RunGroup runs = found.runs();
        location = runs.locate(id);
        return new Place(found.file(), location, runs.slot + runs.count - location.slot());
    }

    /** Repeats the lookup for as long as a snapshot or a compaction replaces the table meanwhile. */
    private QueueBodies.@Nullable StoredGroup find(QueueBodies queue, long id, boolean mayBlock) {
        while (true) {
            long number = queue.fileOf(id);
            Segment file = files.get(number);
            RunTable table = file == null ? null : file.runs();
            RunGroup runs = table == null ? null : table.find(queue.uid, id, mayBlock);
            if (file != null && runs != null) {
                return new QueueBodies.StoredGroup(file, runs);
            }
            if (!mayBlock || (number == queue.fileOf(id) && (file == null || file.runs() == table))) {
                return null;
            }
        }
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
     * {@code read}, and subtracts them from their files' live counts. It reads no file.
     *
     * @param immediately whether to also release messages that were removed before the newest snapshot
     */
    void release(List<MessageRange> read, boolean immediately) {
        Map<Long, List<MessageRange>> byQueue = read.stream().collect(Collectors.groupingBy(MessageRange::queueUid));
        for (QueueBodies queue : List.copyOf(queues.values())) {
            List<MessageRange> wanted = MessageRange.merged(byQueue.getOrDefault(queue.uid, List.of()));
            for (MessageRange range : queue.release(wanted, immediately)) {
                subtract(queue.assign(range, Extents.NONE));
            }
            if (queue.isGone()) {
                queues.remove(queue.uid);
                queue.discard();
            }
        }
        countFiles();
    }

    /** Whether any of these messages is retained only because it is being read. */
    boolean isPinned(MessageRange read) {
        QueueBodies queue = queues.get(read.queueUid());
        return queue != null && queue.isPinned(read);
    }

    /** Returns the number of waiting messages of a restored queue whose bodies are missing. */
    long missing(LiveQueue live) {
        MessageRange waiting = live.waiting();
        return waiting.count()
                - readable(waiting).stream().mapToLong(MessageRange::count).sum();
    }

    /** Returns the wanted messages whose locations are known, and are not in one of these files. */
    List<MessageRange> locatedOutside(Predicate<Segment> excluded, MessageRange wanted) {
        QueueBodies queue = queues.get(wanted.queueUid());
        return queue == null
                ? List.of()
                : queue.locatedWithin(wanted.firstId(), wanted.end(), number -> {
                    Segment file = files.get(number);
                    return file != null && !excluded.test(file);
                });
    }

    /** Returns the uids of the queues that have messages in this segment's entries after the newest snapshot. */
    List<Long> queuesUnstoredIn(Segment segment) {
        return queues.values().stream()
                .filter(queue -> !segment.compacted && queue.hasUnstored(segment.firstIndex(), segment.lastIndex()))
                .map(queue -> queue.uid)
                .toList();
    }

    /** Returns the messages that are read from these files. */
    List<MessageRange> assignedTo(Predicate<Segment> holders) {
        List<MessageRange> found = new ArrayList<>();
        for (QueueBodies queue : queues.values()) {
            for (Extents.Extent extent : queue.extentsWithin(0, Long.MAX_VALUE)) {
                if (holders.test(Objects.requireNonNull(files.get(extent.file())))) {
                    found.add(new MessageRange(queue.uid, extent.from(), extent.to() - extent.from()));
                }
            }
        }
        return found;
    }

    /** Forgets the locations of these messages. */
    void unassign(List<MessageRange> lost) {
        lost.forEach(range ->
                subtract(Objects.requireNonNull(queues.get(range.queueUid())).assign(range, Extents.NONE)));
    }

    /** Returns the wanted messages that are readable, in order. */
    List<MessageRange> readable(MessageRange wanted) {
        QueueBodies queue = queues.get(wanted.queueUid());
        return queue == null ? List.of() : queue.locatedWithin(Math.max(wanted.firstId(), queue.floor()), wanted.end());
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

    /** Whether a new snapshot is likely to let files be deleted: since the newest one, the head of a queue has left a sealed file. */
    boolean hasHeadLeftFile() {
        for (QueueBodies queue : queues.values()) {
            Segment previous = sealedFileOfFirstRemoved(queue);
            if (previous != null && previous != fileOf(queue, queue.head())) {
                return true;
            }
        }
        return false;
    }

    /** Returns the sealed files with the first message that each queue has removed since the newest snapshot. */
    Set<Segment> filesWithRemovals() {
        Set<Segment> found = new HashSet<>();
        for (QueueBodies queue : queues.values()) {
            Segment file = sealedFileOfFirstRemoved(queue);
            if (file != null) {
                found.add(file);
            }
        }
        return found;
    }

    private @Nullable Segment sealedFileOfFirstRemoved(QueueBodies queue) {
        long removed = queue.removedSinceSnapshot();
        Segment file = removed == 0 ? null : fileOf(queue, queue.head() - removed);
        return file == segments.active() ? null : file;
    }

    /** Returns the segment or compacted file of a message, or null if it is in none. */
    private @Nullable Segment fileOf(QueueBodies queue, long id) {
        RunList.Location location = queue.locateUnstored(id);
        return location == null ? files.get(queue.fileOf(id)) : segments.containing(location.entry());
    }

    long memoryBytes() {
        return filesMemory + account.other.get() + unstoredBytes();
    }

    long unstoredBytes() {
        return account.unstored.get();
    }
}
