package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.consensus.Entry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the bodies of messages, from their entry in memory or on disk, or a {@link CompactedFile}. Of a large record it
 * reads only the blocks with the message, or with {@link BodyOffsets} only the message. It reads more only for a reader
 * that proceeds in id order. Thread-safe.
 */
final class BodyStore {
    static final int MAX_BATCH_MESSAGES = 4096;
    /** Copying a message out of an entry up to this size takes less time than waking another thread. */
    private static final int SMALL_ENTRY_BYTES = 256 << 10;

    /** The messages that a sequential reader may skip. */
    private static final int MAX_GAP = 8;

    private static final long CACHE_BYTES = MemoryLimits.ofThisProcess().bodyReadCache();

    private final LogComponents parts;
    final BodyReader format;
    private final ReadAhead readAhead = new ReadAhead(MAX_GAP, CACHE_BYTES);
    private final BodyReadAheadCache cache = new BodyReadAheadCache(CACHE_BYTES);

    BodyStore(LogComponents parts, BodyReader format) {
        this.parts = parts;
        this.format = format;
    }

    /**
     * Returns the body of a message, or null if it is no longer stored.
     *
     * @throws MissingBodiesException if it is lost until a repair
     */
    byte @Nullable [] body(long queueUid, long id) {
        try {
            List<byte[]> bodies = bodies(queueUid, id, 0);
            return bodies == null ? null : bodies.get(0);
        } catch (MissingBodiesException missing) {
            throw parts.damage.forCaller(queueUid, missing);
        }
    }

    /**
     * Returns the body of a message and possibly those of the next ids, or null if it is no longer stored.
     *
     * @param wantedBytes how many bytes of this and the following messages the caller is going to read
     * @throws MissingBodiesException if the body is lost; the log has not failed
     */
    @Nullable
    List<byte[]> bodies(long queueUid, long id, int wantedBytes) {
        MessageIndex.Place tried = null;
        while (true) { // a compaction or an installed snapshot may move the body during the read
            QueueBodies queue = parts.messages.queue(queueUid);
            if (queue == null || !queue.isReadable(id)) {
                return null;
            }
            List<byte[]> bodies = cache.bodies(queueUid, id);
            if (bodies != null) {
                return bodies;
            }
            MessageIndex.Place place = parts.messages.locate(queue, id, true);
            try {
                bodies = place == null ? null : read(queue, id, place, wantedBytes);
            } catch (MissingBodiesException missing) {
                if (tried != null && place != null && tried.file() == place.file()) {
                    throw missing;
                } // otherwise a repair may have moved it
            }
            if (bodies != null) {
                return bodies;
            }
            if (place == null && isStillAt(queue, id, null)) {
                parts.damage.checkUnlocated(queue, id);
            }
            boolean unmoved = place == null || (tried != null && tried.file() == place.file());
            if (unmoved && isStillAt(queue, id, place)) { // last, because the damage may have ended before its check
                return null;
            }
            tried = place;
        }
    }

    /** Whether the message is still in the file of this place, or still has none. */
    private boolean isStillAt(QueueBodies queue, long id, MessageIndex.@Nullable Place place) {
        MessageIndex.Place now = parts.messages.locate(queue, id, true);
        boolean sameFile = now == null ? place == null : place != null && now.file() == place.file();
        return sameFile && queue == parts.messages.queue(queue.uid);
    }

    private @Nullable List<byte[]> read(QueueBodies queue, long id, MessageIndex.Place place, int wantedBytes) {
        RunList.Location location = place.location();
        Entry entry = place.isInLog() ? parts.reader.inMemory(location.entry()) : null;
        if (entry != null) {
            return from(entry, place, wantedBytes);
        }
        int window = Math.max(wantedBytes, readAhead.begin(queue.uid, id));
        Segment file = place.file();
        List<byte[]> bodies = file == null ? null : parts.offsets.bodies(file, queue.uid, id, window);
        if (bodies == null && file != null && file.compacted) {
            CompactedFile compacted = parts.compacted.of(file);
            bodies = compacted == null ? null : compacted.bodies(location, window, parts.gate, parts.disk.path());
        } else if (bodies == null) {
            boolean wholeEntryWanted =
                    wantedBytes > 0 && file != null && file.runs().queues() == 1;
            bodies = wholeEntryWanted
                    ? null
                    : parts.reader.readPartially(location.entry(), record -> from(record, queue, id, place, window));
            entry = bodies == null ? parts.reader.entry(location.entry()) : null;
        }
        if (bodies == null) {
            return entry == null ? null : from(entry, place, wantedBytes);
        }
        if (bodies.size() > 1) {
            cache.put(queue.uid, id, bodies);
        }
        readAhead.end(queue.uid, id + bodies.size(), window);
        return bodies;
    }

    private List<byte[]> from(Entry entry, MessageIndex.Place place, int wantedBytes) {
        List<byte[]> bodies = new ArrayList<>(1);
        long bytes = 0;
        do {
            byte[] body = format.body(entry.payload(), place.location().slot() + bodies.size());
            bodies.add(body);
            bytes += body.length;
        } while (bytes < wantedBytes && bodies.size() < Math.min(place.adjacent(), MAX_BATCH_MESSAGES));
        return bodies;
    }

    /**
     * Returns the message's body, and those of the following messages in the same entry, reading about as much as the window.
     * Blocks that hold only messages of other queues are skipped.
     */
    private List<byte[]> from(PartialRecord record, QueueBodies queue, long id, MessageIndex.Place place, int window) {
        RunList.Location location = place.location();
        int slot = location.slot();
        int runEnd = slot + place.adjacent();
        ByteSource.Range first = format.locate(record, location.slot());
        List<ByteSource.Range> ranges = new ArrayList<>();
        ranges.add(first);
        int start = first.from();
        int end = first.to();
        long bytes = (long) end - start;
        while (bytes < window && ranges.size() < MAX_BATCH_MESSAGES) {
            slot++;
            if (slot == runEnd) {
                MessageIndex.Place next = parts.messages.locate(queue, id + ranges.size(), true);
                if (next == null || !next.isInLog() || next.location().entry() != location.entry()) {
                    break;
                }
                slot = next.location().slot();
                runEnd = slot + next.adjacent();
            }
            ByteSource.Range range = format.locate(record, slot);
            int gap = range.from() - end;
            bytes += Math.min(gap, MetadataCache.CELL_BYTES) + range.to() - range.from();
            if (gap < 0 || bytes > window) {
                break;
            }
            if (gap > MetadataCache.CELL_BYTES) {
                record.load(start, end);
                start = range.from();
            }
            ranges.add(range);
            end = range.to();
        }
        record.load(start, end);
        List<byte[]> bodies = new ArrayList<>(ranges.size());
        ranges.forEach(range -> bodies.add(record.bytes(range.from(), range.to())));
        return bodies;
    }

    /** Returns the body if it was read ahead, or if its location and its small entry are cached, otherwise null. */
    byte @Nullable [] cachedBody(long queueUid, long id) {
        QueueBodies queue = parts.messages.queue(queueUid);
        if (queue == null || !queue.isReadable(id)) {
            return null;
        }
        List<byte[]> cached = cache.bodies(queueUid, id);
        if (cached != null) {
            return cached.get(0);
        }
        MessageIndex.Place place = parts.messages.locate(queue, id, false);
        Entry entry = place != null && place.isInLog()
                ? parts.reader.inMemory(place.location().entry())
                : null;
        return place != null && entry != null && entry.payload().length <= SMALL_ENTRY_BYTES
                ? format.body(entry.payload(), place.location().slot())
                : null;
    }

    /**
     * Returns the leading messages of the range as one transfer record, or null if a message is missing. The record
     * ends with the message that reaches {@value CompactedFileWriter#RECORD_BYTES} bytes, or after {@value
     * #MAX_BATCH_MESSAGES} messages. Receivers apply the same rule to compute the stream offset after messages that
     * they already have.
     *
     * @throws MissingBodiesException if a body is lost until a repair
     */
    byte @Nullable [] record(MessageRange wanted) {
        try {
            return readRecord(wanted);
        } catch (MissingBodiesException missing) {
            throw parts.damage.forCaller(wanted.queueUid(), missing);
        }
    }

    /** Like {@link #record}, but also returns null if a body is lost. */
    byte @Nullable [] recordIfIntact(MessageRange wanted) {
        try {
            return readRecord(wanted);
        } catch (MissingBodiesException missing) {
            return null;
        }
    }

    private byte @Nullable [] readRecord(MessageRange wanted) {
        List<byte[]> found = new ArrayList<>();
        Iterator<byte[]> read = Collections.emptyIterator();
        long bytes = 0;
        while (bytes < CompactedFileWriter.RECORD_BYTES
                && found.size() < Math.min(MAX_BATCH_MESSAGES, wanted.count())) {
            if (!read.hasNext()) {
                List<byte[]> next = bodies(
                        wanted.queueUid(),
                        wanted.firstId() + found.size(),
                        CompactedFileWriter.RECORD_BYTES - (int) bytes);
                if (next == null) {
                    return null;
                }
                read = next.iterator();
            }
            byte[] body = read.next();
            found.add(body);
            bytes += body.length;
        }
        return found.isEmpty() ? null : CompactedFileWriter.payload(wanted.queueUid(), wanted.firstId(), found);
    }
}
