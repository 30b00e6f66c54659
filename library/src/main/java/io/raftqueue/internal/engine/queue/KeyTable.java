package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A table of idempotency keys, indexed by key hash and by time. A key takes about 40 bytes. */
final class KeyTable {
    // The columns of a key, starting with the two halves of its hash.
    private static final int HIGH = 0;
    private static final int LOW = 1;
    private static final int ID = 2;
    private static final int CONTENT = 3;
    private static final int TIME = 4;

    /**
     * @param id the id of the message that was sent with the key
     * @param fingerprint a hash of its content
     */
    record Key(long id, long fingerprint, long time) {}

    private final PackedTable byHash = PackedTable.withSubkey();

    /** Rows of a time, the first 32 bits of a hash, and the number of keys with both. The rest is in {@link #byHash}. */
    private final PackedTable byTime = PackedTable.withSubkey();

    int size() {
        return byHash.size();
    }

    long heapBytes() {
        return byHash.heapBytes() + byTime.heapBytes();
    }

    @Nullable
    Key find(UUID hash) {
        Row row = byHash.find(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
        return row == null ? null : new Key(row.get(ID), content(row), row.get(TIME));
    }

    /** Adds a key, or replaces the one with this hash. */
    void put(UUID hash, long id, long content, long time) {
        long high = hash.getMostSignificantBits();
        Key before = find(hash);
        if (before != null) {
            count(before.time(), high, -1);
        }
        long low = hash.getLeastSignificantBits();
        byHash.put(high, low, id, content ^ low, time);
        count(time, high, 1);
    }

    /**
     * The column is stored XORed with the hash, so that it is never constant. Otherwise the keys of identical messages
     * would be smaller, and each later key would widen a whole page, far beyond the growth that it was admitted with.
     */
    private static long content(Row row) {
        return row.get(CONTENT) ^ row.get(LOW);
    }

    private void count(long time, long high, int change) {
        long prefix = high >> Integer.SIZE;
        Row row = byTime.find(time, prefix);
        long count = (row == null ? 0 : row.get(2)) + change;
        if (count == 0) {
            byTime.remove(time, prefix);
        } else {
            byTime.put(time, prefix, count);
        }
    }

    /** Returns the earliest time. The table must not be empty. */
    long firstTime() {
        return Objects.requireNonNull(byTime.first()).get(0);
    }

    /** Removes the key with the earliest time, and among those the lowest hash. The table must not be empty. */
    void removeFirst() {
        Row first = Objects.requireNonNull(byTime.first());
        long time = first.get(0);
        Row row = Objects.requireNonNull(byHash.ceiling(first.get(1) << Integer.SIZE));
        while (row.get(TIME) != time) {
            row = Objects.requireNonNull(row.next());
        }
        long high = row.get(HIGH);
        byHash.remove(high, row.get(LOW));
        count(time, high, -1);
    }

    void write(Image image) {
        image.add(byHash, (frozen, out) -> {
            out.putVarint(frozen.size());
            frozen.forEach(row -> out.putLong(row.get(HIGH))
                    .putLong(row.get(LOW))
                    .putVarint(row.get(ID))
                    .putLong(content(row))
                    .putVarint(row.get(TIME)));
        });
    }

    /**
     * @param minCount the minimum number of keys allowed
     */
    static KeyTable read(WireReader in, int minCount, int maxCount) {
        KeyTable table = new KeyTable();
        int count = in.getCount(minCount, maxCount, 26, "number of keys");
        UUID previous = null;
        for (int i = 0; i < count; i++) {
            UUID hash = in.getUuid();
            if (previous != null && hash.compareTo(previous) <= 0) {
                throw in.malformed("keys out of order");
            }
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long content = in.getLong();
            table.put(hash, id, content, in.getNumber("time of a key"));
            previous = hash;
        }
        return table;
    }
}
