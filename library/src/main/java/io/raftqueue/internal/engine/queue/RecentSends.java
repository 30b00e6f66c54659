package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.UUID;

/**
 * Recognizes sends that a client library repeats by itself, by their {@link SendingCommand.SendMode#retryId}. Unlike
 * {@link IdempotencyKeys}, which the sender chose, these never cause a rejection: at capacity the oldest is forgotten.
 *
 * <p>At most 250,000 requests are remembered, in about 25 MB of heap. Fewer are while the state exceeds 11/16 of the smallest
 * heap.
 */
public final class RecentSends {
    public static final long WINDOW_MILLIS = 600_000;

    private KeyTable table = new KeyTable();

    long heapBytes() {
        return table.heapBytes();
    }

    /** Identifies a send. Includes the content, so that sends which share a retry id do not displace each other. */
    static UUID hash(long queueUid, String retryId, long content) {
        return IdempotencyKeys.hash(queueUid, content + " " + retryId);
    }

    /** Returns the id of the first message of the send with this hash, or 0 if there is none. */
    long find(UUID hash, long time) {
        KeyTable.Key key = table.find(hash);
        return key != null && key.time() > time - WINDOW_MILLIS ? key.id() : 0;
    }

    void add(UUID hash, long content, long firstId, long time, int capacity) {
        if (table.size() >= capacity && table.find(hash) == null) { // an expired record may have this hash
            table.removeFirst();
        }
        table.put(hash, firstId, content, time);
    }

    /** Returns when the oldest record expires, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return table.size() == 0 ? Long.MAX_VALUE : table.firstTime() + WINDOW_MILLIS;
    }

    void evictExpired(long time, int limit) {
        for (int i = 0; i < limit && table.size() > 0 && nextDue() <= time; i++) {
            table.removeFirst();
        }
    }

    /** Evicts up to so many of the oldest records before they have expired. */
    void forget(int count) {
        for (int i = 0; i < count && !isEmpty(); i++) {
            table.removeFirst();
        }
    }

    boolean isEmpty() {
        return table.size() == 0;
    }

    void write(Image image) {
        table.write(image);
    }

    void read(WireReader in, int capacity) {
        table = KeyTable.read(in, 0, capacity);
    }
}
