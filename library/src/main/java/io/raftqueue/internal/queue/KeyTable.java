package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.UUID;

/** A table of idempotency keys, indexed by key hash and by time. */
final class KeyTable {
    private final KeyArena arena;
    final SortedSlots byHash;

    /** Sorted by time, then by hash. */
    final SortedSlots byTime;

    private int size;

    /**
     * Keys with a time up to this one stay expired, even if the window grows. Starts at -1 because a key may have time
     * 0.
     */
    long expiredUpTo = -1;

    KeyTable(KeyArena arena) {
        this.arena = arena;
        byHash = new SortedSlots(arena::compareHashes, slot -> arena.get(slot, KeyArena.HIGH));
        byTime = new SortedSlots((slot, other) -> {
            int first = Long.compare(arena.get(slot, KeyArena.TIME), arena.get(other, KeyArena.TIME));
            return first != 0 ? first : arena.compareHashes(slot, other);
        });
    }

    int size() {
        return size;
    }

    /** Returns the slot with this hash, or -1. */
    int find(UUID hash) {
        if (size == 0) {
            return -1;
        }
        write(KeyArena.SEARCH_SLOT, hash);
        return byHash.find(KeyArena.SEARCH_SLOT);
    }

    private void write(int slot, UUID hash) {
        arena.set(slot, KeyArena.HIGH, hash.getMostSignificantBits());
        arena.set(slot, KeyArena.LOW, hash.getLeastSignificantBits());
    }

    /** Adds a hash that is not in the table. */
    void add(UUID hash, long id, long content, long time) {
        int slot = arena.allocate();
        write(slot, hash);
        arena.set(slot, KeyArena.ID, id);
        arena.set(slot, KeyArena.CONTENT, content);
        arena.set(slot, KeyArena.TIME, time);
        byHash.add(slot);
        byTime.add(slot);
        size++;
    }

    /** Returns the slot with the earliest time. The table must not be empty. */
    int first() {
        return byTime.first();
    }

    void remove(int slot) {
        byHash.remove(slot);
        byTime.remove(slot);
        arena.free(slot);
        size--;
    }

    /** Frees all slots. The table must not be used afterwards. */
    void drop() {
        arena.free(byHash);
    }

    void write(WireWriter out) {
        out.putVarint(size);
        for (SortedSlots.Block block : byHash.blocks) {
            long[] fields = arena.gather(block.slots, block.size);
            for (int at = 0; at < fields.length; at += KeyArena.FIELDS) {
                out.putLong(fields[at + KeyArena.HIGH]);
                out.putLong(fields[at + KeyArena.LOW]);
                out.putVarint(fields[at + KeyArena.ID]);
                out.putLong(fields[at + KeyArena.CONTENT]);
                out.putVarint(fields[at + KeyArena.TIME]);
            }
        }
    }

    /**
     * @param minCount the minimum number of keys allowed
     */
    static KeyTable read(WireReader in, KeyArena arena, int minCount, int maxCount) {
        KeyTable table = new KeyTable(arena);
        int count = in.getCount(minCount, maxCount, 26, "number of keys");
        UUID previous = null;
        for (int i = 0; i < count; i++) {
            UUID hash = in.getUuid();
            if (previous != null && hash.compareTo(previous) <= 0) {
                throw in.malformed("keys out of order");
            }
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long content = in.getLong();
            table.add(hash, id, content, in.getVarint(0, Long.MAX_VALUE, "time of a key"));
            previous = hash;
        }
        return table;
    }
}
