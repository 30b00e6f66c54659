package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Tracks which taken messages may still be returned to the queue. Those from before a purge may not. */
final class ReturnableIds {
    /** The threshold from which the count of older ids is written as twice the sum of the count and this value. */
    private static final int LARGE_COUNT = 1_024;

    /** The first id after the last purge. */
    private long from;

    /**
     * The most recent older ids that may still be returned: they were dead letters during the purge and were taken
     * after it.
     */
    private final LinkedHashSet<Long> older = new LinkedHashSet<>();

    /** From level 6 on, all messages that were dead letters during the purge; null before level 6. */
    private @Nullable IdRuns survivors;

    boolean contains(long id) {
        return id >= from || (survivors == null ? older.contains(id) : survivors.nextAbsent(id) > id);
    }

    void onTaken(long id, int limit) {
        if (id < from && survivors == null) {
            older.add(id);
            if (older.size() > limit) {
                Iterator<Long> oldestFirst = older.iterator();
                oldestFirst.next();
                oldestFirst.remove();
            }
        }
    }

    void onReturned(long id) {
        older.remove(id);
    }

    /**
     * @param dead the dead letters, which survive the purge
     */
    void onPurged(long newFrom, IdRuns dead) {
        from = newFrom;
        older.clear();
        survivors = survivors == null ? null : dead;
    }

    long heapBytes() {
        return survivors == null ? 0 : survivors.heapBytes();
    }

    /** Switches to the rules of level 6. */
    void upgradeToLevel6(Iterable<TrackedMessage> messages) {
        TreeSet<Long> all = new TreeSet<>(older);
        for (TrackedMessage message : messages) {
            if (message.id < from && !message.purged) {
                all.add(message.id);
            }
        }
        older.clear();
        IdRuns runs = new IdRuns();
        all.forEach(id -> runs.add(id, 1));
        survivors = runs;
    }

    /**
     * Writes the first returnable id as a varint, a varint count of older returnable ids (from 1,024 on, 2,048 plus
     * twice the count), and those ids. From level 6 on, the older ids are written by {@link IdRuns#writeRuns} instead.
     */
    void write(Image image) {
        WireWriter out = image.out();
        out.putVarint(from);
        if (survivors != null) {
            survivors.writeRuns(image, 0);
            return;
        }
        out.putVarint(older.size() < LARGE_COUNT ? older.size() : 2 * LARGE_COUNT + 2 * older.size());
        older.forEach(out::putVarint);
    }

    /**
     * @param limit the largest valid first id
     * @param runs true from level 6 on
     * @param interim at {@link InterimLevels}, receives the recent takes that follow if the count is odd or above
     *     1,024; otherwise null
     */
    static ReturnableIds read(WireReader in, long queueUid, long limit, boolean runs, @Nullable RecentTakes interim) {
        ReturnableIds returnable = new ReturnableIds();
        returnable.from = in.getVarint(0, limit, "first returnable id");
        if (runs) {
            IdRuns survivors = new IdRuns();
            survivors.readRuns(in, 0, returnable.from);
            returnable.survivors = survivors;
            return returnable;
        }
        int encodedCount = in.getSmallNumber("number of older returnable ids");
        boolean large = encodedCount >= 2 * LARGE_COUNT;
        boolean hasRecentTakes = large ? encodedCount % 2 == 1 : encodedCount >= LARGE_COUNT;
        int count = large ? encodedCount / 2 - LARGE_COUNT : encodedCount % LARGE_COUNT;
        if ((large && count < LARGE_COUNT) || (hasRecentTakes && interim == null)) {
            throw in.malformed("invalid number of older returnable ids: " + encodedCount);
        }
        for (int i = 0; i < count; i++) {
            if (!returnable.older.add(in.getVarint(1, returnable.from, "id"))) {
                throw in.malformed("a duplicate returnable id");
            }
        }
        if (hasRecentTakes && interim != null) {
            interim.read(in, queueUid);
        }
        return returnable;
    }
}
