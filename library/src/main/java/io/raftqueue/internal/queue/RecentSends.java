package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.UUID;

/**
 * Recognizes sends that a client library repeats by itself, by their {@link SendingCommand.SendMode#retryId}. Unlike
 * {@link IdempotencyKeys}, which the sender chose, these never cause a rejection: at capacity the oldest is forgotten.
 */
public final class RecentSends {
    public static final long WINDOW_MILLIS = 600_000;

    private final KeyArena arena = new KeyArena();
    private KeyTable table = new KeyTable(arena);

    int size() {
        return table.size();
    }

    /** Identifies a send. Includes the content, so that sends which share a retry id do not displace each other. */
    static UUID hash(long queueUid, String retryId, long content) {
        return IdempotencyKeys.hash(queueUid, content + " " + retryId);
    }

    /** Returns the id of the first message of the send with this hash, or 0 if there is none. */
    long find(UUID hash, long time) {
        int slot = table.find(hash);
        boolean known = slot >= 0 && arena.get(slot, KeyArena.TIME) > time - WINDOW_MILLIS;
        return known ? arena.get(slot, KeyArena.ID) : 0;
    }

    void add(UUID hash, long content, long firstId, long time, int capacity) {
        int before = nextDue() <= time ? table.find(hash) : -1; // only an expired record can have this hash
        if (before >= 0 || table.size() >= capacity) {
            table.remove(before >= 0 ? before : table.first());
        }
        table.add(hash, firstId, content, time);
    }

    /** Returns when the oldest record expires, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return table.size() == 0 ? Long.MAX_VALUE : arena.get(table.first(), KeyArena.TIME) + WINDOW_MILLIS;
    }

    void evictExpired(long time, int limit) {
        for (int i = 0; i < limit && table.size() > 0 && nextDue() <= time; i++) {
            table.remove(table.first());
            if (table.size() == 0) {
                arena.clear();
            }
        }
    }

    void write(WireWriter out) {
        table.write(out);
    }

    void read(WireReader in, int capacity) {
        table = KeyTable.read(in, arena, 0, capacity);
    }
}
