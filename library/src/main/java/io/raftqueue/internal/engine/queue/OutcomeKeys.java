package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import java.util.UUID;

/**
 * Finds the newest message of one queue by its idempotency key, while the message or its outcome is there. Unlike
 * {@link IdempotencyKeys}, it plays no part in sends, so it may forget a key at any time.
 *
 * <p>A key takes three rows. A forgotten key, or one that was sent before {@code keepOutcomes} was set, is found only within
 * the deduplication window. A redrive takes no key from another message.
 */
final class OutcomeKeys {
    /** What a key counts towards the {@link OutcomeBudget}. */
    static final int ROWS_PER_KEY = 3;

    // The columns of byHash.
    private static final int HIGH = 0;
    private static final int LOW = 1;
    private static final int ID = 2;

    /** Of two keys whose hashes have the same high half, the older is forgotten. */
    private final PackedTable byHash = PackedTable.withKey();

    /** Derived rows of an id and the high half of a hash. A message that named sends have kept has their keys too. */
    private final PackedTable byId = PackedTable.withSubkey();

    private final long queueUid;

    OutcomeKeys(long queueUid) {
        this.queueUid = queueUid;
    }

    int size() {
        return byHash.size();
    }

    long heapBytes() {
        return byHash.heapBytes() + byId.heapBytes();
    }

    /** Returns the id of the message, or 0. */
    long find(String key) {
        UUID hash = IdempotencyKeys.hash(queueUid, key);
        Row row = byHash.find(hash.getMostSignificantBits());
        return row != null && row.get(LOW) == hash.getLeastSignificantBits() ? row.get(ID) : 0;
    }

    void put(String key, long id) {
        UUID hash = IdempotencyKeys.hash(queueUid, key);
        removeHash(hash.getMostSignificantBits());
        insert(hash.getMostSignificantBits(), hash.getLeastSignificantBits(), id);
    }

    void remove(String key) {
        removeHash(IdempotencyKeys.hash(queueUid, key).getMostSignificantBits());
    }

    /** Removes one key of the oldest message from {@code fromId} up to, but excluding, {@code toId}. Returns false if none has a key. */
    boolean removeFirst(long fromId, long toId) {
        Row first = byId.ceiling(fromId);
        if (first == null || first.get(0) >= toId) {
            return false;
        }
        removeHash(first.get(1));
        return true;
    }

    private void insert(long high, long low, long id) {
        byHash.put(high, low, id);
        byId.put(id, high);
    }

    private void removeHash(long high) {
        Row row = byHash.find(high);
        if (row != null) {
            byId.remove(row.get(ID), high);
            byHash.remove(high);
        }
    }

    /** Writes a varint for the number of keys, then for each, ascending: its 16-byte hash, and a varint for the id. */
    void write(Image image) {
        image.add(byHash, (frozen, out) -> {
            out.putVarint(frozen.size());
            frozen.forEach(
                    row -> out.putLong(row.get(HIGH)).putLong(row.get(LOW)).putVarint(row.get(ID)));
        });
    }

    /** Reads into this table, which must be empty. */
    void read(WireReader in, long nextId) {
        for (int left = in.getCount(0, Integer.MAX_VALUE, 17, "number of keys of outcomes"); left > 0; left--) {
            long high = in.getLong();
            if (byHash.ceiling(high) != null) {
                throw in.malformed("keys of outcomes out of order");
            }
            insert(high, in.getLong(), in.getVarint(1, nextId - 1, "id of a key"));
        }
    }
}
