package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.UUID;

/** A table of idempotency keys, indexed by key hash and by time. */
final class KeyTable {
    private final KeyPlaces places;
    final SortedPlaces byMark;

    /** Sorted by time, then by hash. */
    final SortedPlaces byTime;

    private int size;

    /**
     * Keys with a time up to this one stay expired, even if the window grows. Starts at -1 because a key may have time
     * 0.
     */
    long over = -1;

    KeyTable(KeyPlaces places) {
        this.places = places;
        byMark = new SortedPlaces(places::compareMarks);
        byTime = new SortedPlaces((place, other) -> {
            int first = Long.compare(places.get(place, KeyPlaces.TIME), places.get(other, KeyPlaces.TIME));
            return first != 0 ? first : places.compareMarks(place, other);
        });
    }

    int size() {
        return size;
    }

    /** Returns the slot with this hash, or -1. */
    int find(UUID mark) {
        write(KeyPlaces.WANTED, mark);
        return byMark.find(KeyPlaces.WANTED);
    }

    private void write(int place, UUID mark) {
        places.set(place, KeyPlaces.HIGH, mark.getMostSignificantBits());
        places.set(place, KeyPlaces.LOW, mark.getLeastSignificantBits());
    }

    /** Adds a hash that is not in the table. */
    void add(UUID mark, long id, long content, long time) {
        int place = places.take();
        write(place, mark);
        places.set(place, KeyPlaces.ID, id);
        places.set(place, KeyPlaces.CONTENT, content);
        places.set(place, KeyPlaces.TIME, time);
        byMark.add(place);
        byTime.add(place);
        size++;
    }

    /** Returns the slot with the earliest time. The table must not be empty. */
    int first() {
        return byTime.first();
    }

    void remove(int place) {
        byMark.remove(place);
        byTime.remove(place);
        places.free(place);
        size--;
    }

    /** Frees all slots. The table must not be used afterwards. */
    void drop() {
        places.free(byMark);
    }

    void write(WireWriter out) {
        out.putVarint(size);
        byMark.forEach(place -> {
            out.putLong(places.get(place, KeyPlaces.HIGH));
            out.putLong(places.get(place, KeyPlaces.LOW));
            out.putVarint(places.get(place, KeyPlaces.ID));
            out.putLong(places.get(place, KeyPlaces.CONTENT));
            out.putVarint(places.get(place, KeyPlaces.TIME));
        });
    }

    /**
     * @param minCount the minimum number of keys allowed
     */
    static KeyTable read(WireReader in, KeyPlaces places, int least, int most) {
        KeyTable table = new KeyTable(places);
        int count = in.getCount(least, most, 26, "number of keys");
        UUID previous = null;
        for (int i = 0; i < count; i++) {
            UUID mark = in.getUuid();
            if (previous != null && mark.compareTo(previous) <= 0) {
                throw in.malformed("keys out of order");
            }
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long content = in.getLong();
            table.add(mark, id, content, in.getVarint(0, Long.MAX_VALUE, "time of a key"));
            previous = mark;
        }
        return table;
    }
}
