package io.raftqueue.internal.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** An arena of 40-byte slots for idempotency keys. All queues share it, so that each can reuse what another frees. */
final class KeyArena {
    // The fields of a slot, starting with the two halves of the key's hash.
    static final int HIGH = 0;
    static final int LOW = 1;

    /** The message id; in a free slot, the next free slot. */
    static final int ID = 2;

    /** The fingerprint of the content. */
    static final int CONTENT = 3;

    static final int TIME = 4;

    static final int FIELDS = 5;

    /** A scratch slot that holds the hash being searched for. */
    static final int SEARCH_SLOT = 0;

    private static final int CHUNK_SIZE = 1_024;

    final List<long[]> chunks = new ArrayList<>(List.of(new long[CHUNK_SIZE * FIELDS]));

    /** The first slot that has never been used. */
    private int unused = SEARCH_SLOT + 1;

    /** The head of the free list, or {@link #SEARCH_SLOT} if it is empty. */
    private int free = SEARCH_SLOT;

    /** The slots of dropped tables, which are also free. */
    private final ArrayDeque<SortedSlots> dropped = new ArrayDeque<>();

    long get(int slot, int field) {
        return chunks.get(slot / CHUNK_SIZE)[slot % CHUNK_SIZE * FIELDS + field];
    }

    void set(int slot, int field, long value) {
        chunks.get(slot / CHUNK_SIZE)[slot % CHUNK_SIZE * FIELDS + field] = value;
    }

    /**
     * Returns the fields of the first {@code count} of these slots. The slots are scattered, and this tight loop lets the
     * processor overlap their cache misses.
     */
    long[] gather(int[] slots, int count) {
        long[] fields = new long[count * FIELDS];
        for (int i = 0; i < count; i++) {
            long[] chunk = chunks.get(slots[i] / CHUNK_SIZE);
            int from = slots[i] % CHUNK_SIZE * FIELDS;
            for (int field = 0; field < FIELDS; field++) {
                fields[i * FIELDS + field] = chunk[from + field];
            }
        }
        return fields;
    }

    /** Compares the hashes in two slots, in {@code UUID} order. */
    int compareHashes(int slot, int other) {
        int first = Long.compare(get(slot, HIGH), get(other, HIGH));
        return first != 0 ? first : Long.compare(get(slot, LOW), get(other, LOW));
    }

    /** Allocates a slot. */
    int allocate() {
        if (free != SEARCH_SLOT) {
            int slot = free;
            free = (int) get(slot, ID);
            return slot;
        }
        SortedSlots reusable = dropped.peek();
        if (reusable != null) {
            int slot = reusable.removeAny();
            if (reusable.isEmpty()) {
                dropped.remove();
            }
            return slot;
        }
        if (unused == chunks.size() * CHUNK_SIZE) {
            chunks.add(new long[CHUNK_SIZE * FIELDS]);
        }
        return unused++;
    }

    void free(int slot) {
        set(slot, ID, free);
        free = slot;
    }

    /** Releases the memory. Call it only when no slot is in use. */
    void clear() {
        chunks.subList(1, chunks.size()).clear();
        unused = SEARCH_SLOT + 1;
        free = SEARCH_SLOT;
        dropped.clear();
    }

    /** Frees all of these slots. The caller must not use them afterwards. */
    void free(SortedSlots slots) {
        if (!slots.isEmpty()) {
            dropped.add(slots);
        }
    }
}
