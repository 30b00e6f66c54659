package io.raftqueue.internal.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** An arena of 40-byte slots for idempotency keys. All queues share it, so that each can reuse what another frees. */
final class KeyPlaces {
    // The fields of a slot, starting with the two halves of the key's hash.
    static final int HIGH = 0;
    static final int LOW = 1;

    /** The message id; in a free slot, the next free slot. */
    static final int ID = 2;

    /** The fingerprint of the content. */
    static final int CONTENT = 3;

    static final int TIME = 4;

    private static final int FIELDS = 5;

    /** A scratch slot that holds the hash being searched for. */
    static final int WANTED = 0;

    private static final int PIECE = 1_024;

    final List<long[]> pieces = new ArrayList<>(List.of(new long[PIECE * FIELDS]));

    /** The first slot that has never been used. */
    private int unused = WANTED + 1;

    /** The head of the free list, or {@link #SEARCH_SLOT} if it is empty. */
    private int free = WANTED;

    /** The slots of dropped tables, which are also free. */
    private final ArrayDeque<SortedPlaces> dropped = new ArrayDeque<>();

    long get(int place, int field) {
        return pieces.get(place / PIECE)[place % PIECE * FIELDS + field];
    }

    void set(int place, int field, long value) {
        pieces.get(place / PIECE)[place % PIECE * FIELDS + field] = value;
    }

    /** Compares the hashes in two slots, in {@code UUID} order. */
    int compareMarks(int place, int other) {
        int first = Long.compare(get(place, HIGH), get(other, HIGH));
        return first != 0 ? first : Long.compare(get(place, LOW), get(other, LOW));
    }

    /** Allocates a slot. */
    int take() {
        if (free != WANTED) {
            int place = free;
            free = (int) get(place, ID);
            return place;
        }
        SortedPlaces some = dropped.peek();
        if (some != null) {
            int place = some.removeAny();
            if (some.isEmpty()) {
                dropped.remove();
            }
            return place;
        }
        if (unused == pieces.size() * PIECE) {
            pieces.add(new long[PIECE * FIELDS]);
        }
        return unused++;
    }

    void free(int place) {
        set(place, ID, free);
        free = place;
    }

    /** Releases the memory. Call it only when no slot is in use. */
    void clear() {
        pieces.subList(1, pieces.size()).clear();
        unused = WANTED + 1;
        free = WANTED;
        dropped.clear();
    }

    /** Frees all of these slots. The caller must not use them afterwards. */
    void free(SortedPlaces places) {
        if (!places.isEmpty()) {
            dropped.add(places);
        }
    }
}
