package io.raftqueue.internal.log;

import io.raftqueue.internal.consensus.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the bodies of messages, from their entry in memory or on disk, or a {@link CompactedFile}. Thread-safe. */
final class BodyStore {
    private static final int MOST_AT_ONCE = 4096;
    /** The size above which an entry counts as large: few such entries fit into the read cache. */
    private static final int LARGE = 1 << 20;
    /** Copying a message out of an entry up to this size takes less time than waking another thread. */
    private static final int SMALL = 256 << 10;

    private final LogParts parts;
    final BodyReader format;
    private final BodiesAhead ahead = new BodiesAhead();

    BodyStore(LogParts parts, BodyReader format) {
        this.parts = parts;
        this.format = format;
    }

    /** Returns the body of a message, or null if it is no longer stored. */
    byte @Nullable [] body(long queueUid, long id) {
        QueueBodies queue = parts.messages.queue(queueUid);
        if (queue == null || !queue.isReadable(id)) {
            return null;
        }
        RunList.Place place = queue.place(id);
        Entry entry = place == null ? null : parts.reader.inMemory(place.entry());
        if (place != null && entry == null) {
            byte[] known = ahead.body(queueUid, id);
            if (known != null) {
                return known;
            }
            entry = parts.reader.entry(place.entry());
            if (entry != null && entry.payload().length > LARGE) {
                keepNext(queue, id, place.entry(), entry.payload());
            }
        }
        return entry == null || place == null
                ? parts.compacted.body(queueUid, id)
                : format.body(entry.payload(), place.slot());
    }

    /** Returns the body if its entry is cached and small, otherwise null. */
    byte @Nullable [] bodyAtHand(long queueUid, long id) {
        QueueBodies queue = parts.messages.queue(queueUid);
        RunList.Place place = queue == null ? null : queue.place(id);
        Entry entry = place == null ? null : parts.reader.inMemory(place.entry());
        return entry == null || place == null || entry.payload().length > SMALL
                ? null
                : format.body(entry.payload(), place.slot());
    }

    private void keepNext(QueueBodies queue, long fromId, long entry, byte[] payload) {
        long toId = fromId + MOST_AT_ONCE;
        queue.copy(fromId, toId).forEach(fromId, toId, (firstId, count, at, slot) -> {
            if (firstId == fromId && at == entry) {
                ahead.keep(queue.uid, firstId, count, payload, slot, format);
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
        queue.copy(fromId, Math.min(toId, fromId + MOST_AT_ONCE)).forEach(fromId, toId, (firstId, count, at, slot) -> {
            if (firstId != fromId + found.size() || bytes[0] >= maxBytes) {
                return;
            }
            Entry entry = parts.reader.entry(at);
            for (int i = 0; i < count && entry != null && bytes[0] < maxBytes; i++) {
                byte[] body = format.body(entry.payload(), slot + i);
                found.add(body);
                bytes[0] += body.length;
            }
        });
        while (bytes[0] < maxBytes && fromId + found.size() < toId && found.size() < MOST_AT_ONCE) {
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
        boolean whole =
                bytes >= CompactedFileWriter.RECORD_BYTES || found.size() == Math.min(MOST_AT_ONCE, wanted.count());
        return whole && !found.isEmpty()
                ? CompactedFileWriter.payload(wanted.queueUid(), wanted.firstId(), found)
                : null;
    }
}
