package io.raftqueue.internal.log;

import io.raftqueue.internal.consensus.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the bodies of messages, from their entry in memory or on disk, or a {@link CompactedFile}. Thread-safe. */
final class BodyStore {
    private static final int MAX_BATCH_MESSAGES = 4096;
    /** The size above which an entry counts as large: few such entries fit into the read cache. */
    private static final int LARGE_ENTRY_BYTES = 1 << 20;
    /** Copying a message out of an entry up to this size takes less time than waking another thread. */
    private static final int SMALL_ENTRY_BYTES = 256 << 10;

    private final LogComponents parts;
    final BodyReader format;
    private final BodyReadAheadCache readAhead = new BodyReadAheadCache();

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
        if (location != null && entry == null) {
            byte[] cached = readAhead.body(queueUid, id);
            if (cached != null) {
                return cached;
            }
            entry = parts.reader.entry(location.entry());
            if (entry != null && entry.payload().length > LARGE_ENTRY_BYTES) {
                cacheFollowing(queue, id, location.entry(), entry.payload());
            }
        }
        return entry == null || location == null
                ? parts.compacted.body(queueUid, id)
                : format.body(entry.payload(), location.slot());
    }

    /** Returns the body if its entry is cached and small, otherwise null. */
    byte @Nullable [] cachedBody(long queueUid, long id) {
        QueueBodies queue = parts.messages.queue(queueUid);
        RunList.Location location = queue == null ? null : queue.locate(id);
        Entry entry = location == null ? null : parts.reader.inMemory(location.entry());
        return entry == null || location == null || entry.payload().length > SMALL_ENTRY_BYTES
                ? null
                : format.body(entry.payload(), location.slot());
    }

    private void cacheFollowing(QueueBodies queue, long fromId, long entry, byte[] payload) {
        long toId = fromId + MAX_BATCH_MESSAGES;
        queue.copy(fromId, toId).forEach(fromId, toId, (firstId, count, entryIndex, slot) -> {
            if (firstId == fromId && entryIndex == entry) {
                readAhead.put(queue.uid, firstId, count, payload, slot, format);
            }
        });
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
