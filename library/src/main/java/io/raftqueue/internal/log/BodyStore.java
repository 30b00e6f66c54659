package io.raftqueue.internal.log;

import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.wire.ByteSource;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the bodies of messages, from their entry in memory or on disk, or a {@link CompactedFile}. Of a large record it
 * reads only the blocks with the message, and more only for a reader that proceeds in id order. Thread-safe.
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

    /** Returns the body of a message, or null if it is no longer stored. */
    byte @Nullable [] body(long queueUid, long id) {
        QueueBodies queue = parts.messages.queue(queueUid);
        if (queue == null || !queue.isReadable(id)) {
            return null;
        }
        RunList.Location location = queue.locate(id);
        Entry entry = location == null ? null : parts.reader.inMemory(location.entry());
        if (location != null && entry != null) {
            return format.body(entry.payload(), location.slot());
        }
        byte[] cached = cache.body(queueUid, id);
        return cached != null ? cached : read(queue, id, location);
    }

    private byte @Nullable [] read(QueueBodies queue, long id, RunList.@Nullable Location location) {
        int window = readAhead.begin(queue.uid, id);
        List<byte[]> bodies = null;
        if (location != null) {
            bodies = parts.reader.readPartially(location.entry(), record -> from(record, queue, id, location, window));
            Entry entry = bodies == null ? parts.reader.entry(location.entry()) : null;
            if (entry != null) {
                return format.body(entry.payload(), location.slot());
            }
        }
        bodies = bodies == null ? parts.compacted.bodies(queue.uid, id, window) : bodies;
        if (bodies == null) {
            return null;
        }
        if (bodies.size() > 1) {
            cache.put(queue.uid, id, bodies);
        }
        readAhead.end(queue.uid, id + bodies.size(), window);
        return bodies.get(0);
    }

    /** Returns the message's body, and those of the following messages in the same entry that lie within the window. */
    private List<byte[]> from(PartialRecord record, QueueBodies queue, long id, RunList.Location location, int window) {
        ByteSource.Range first = format.locate(record, location.slot());
        List<ByteSource.Range> ranges = new ArrayList<>();
        ranges.add(first);
        int end = first.to();
        while (end - first.from() < window && ranges.size() < MAX_BATCH_MESSAGES) {
            RunList.Location next = queue.locate(id + ranges.size());
            ByteSource.Range range =
                    next == null || next.entry() != location.entry() ? null : format.locate(record, next.slot());
            if (range == null || range.from() < end || range.to() - first.from() > window) {
                break;
            }
            ranges.add(range);
            end = range.to();
        }
        record.load(first.from(), end);
        List<byte[]> bodies = new ArrayList<>(ranges.size());
        ranges.forEach(range -> bodies.add(record.bytes(range.from(), range.to())));
        return bodies;
    }

    /** Returns the body if it was read ahead or its entry is cached and small, otherwise null. */
    byte @Nullable [] cachedBody(long queueUid, long id) {
        QueueBodies queue = parts.messages.queue(queueUid);
        RunList.Location location = queue == null ? null : queue.locate(id);
        Entry entry = location == null ? null : parts.reader.inMemory(location.entry());
        if (entry != null && location != null && entry.payload().length <= SMALL_ENTRY_BYTES) {
            return format.body(entry.payload(), location.slot());
        }
        return queue != null && queue.isReadable(id) ? cache.body(queueUid, id) : null;
    }

    /**
     * Reads consecutive messages from {@code fromId} on, until {@code toId} or {@code maxBytes} is reached or a body is
     * missing. Faster than one by one, because each entry is looked up only once.
     */
    private List<byte[]> bodies(QueueBodies queue, long fromId, long toId, long maxBytes) {
        List<byte[]> found = new ArrayList<>();
        long[] bytes = new long[1];
        queue.copy(fromId, Math.min(toId, fromId + MAX_BATCH_MESSAGES))
                .forEach(fromId, toId, (firstId, count, entryIndex, slot) -> {
                    if (firstId != fromId + found.size() || bytes[0] >= maxBytes) {
                        return;
                    }
                    Entry entry = parts.reader.entry(entryIndex);
                    for (int i = 0; i < count && entry != null && bytes[0] < maxBytes; i++) {
                        byte[] body = format.body(entry.payload(), slot + i);
                        found.add(body);
                        bytes[0] += body.length;
                    }
                });
        while (bytes[0] < maxBytes && fromId + found.size() < toId && found.size() < MAX_BATCH_MESSAGES) {
            byte[] body = body(queue.uid, fromId + found.size());
            if (body == null) {
                break;
            }
            found.add(body);
            bytes[0] += body.length;
        }
        return found;
    }

    /**
     * Returns the leading messages of the range as one transfer record, or null if a message is missing. The record
     * ends with the message that reaches {@value CompactedFileWriter#RECORD_BYTES} bytes, or after {@value
     * #MAX_BATCH_MESSAGES} messages. Receivers apply the same rule to compute the stream offset after messages that
     * they already have.
     */
    byte @Nullable [] record(MessageRange wanted) {
        QueueBodies queue = parts.messages.queue(wanted.queueUid());
        if (queue == null || !queue.isReadable(wanted.firstId())) {
            return null;
        }
        List<byte[]> found = bodies(queue, wanted.firstId(), wanted.end(), CompactedFileWriter.RECORD_BYTES);
        long bytes = found.stream().mapToLong(body -> body.length).sum();
        boolean complete = bytes >= CompactedFileWriter.RECORD_BYTES
                || found.size() == Math.min(MAX_BATCH_MESSAGES, wanted.count());
        return complete && !found.isEmpty()
                ? CompactedFileWriter.payload(wanted.queueUid(), wanted.firstId(), found)
                : null;
    }
}
