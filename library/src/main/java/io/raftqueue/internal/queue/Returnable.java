package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Tracks which taken messages may still be returned to the queue. Those from before a purge may not. */
final class Returnable {
    /** The threshold from which the count of older ids is written as twice the sum of the count and this value. */
    private static final int MANY = 1_024;

    /** The first id after the last purge. */
    private long from;

    /**
     * The most recent older ids that may still be returned: they were dead letters during the purge and were taken
     * after it.
     */
    private final LinkedHashSet<Long> older = new LinkedHashSet<>();

    /** From level 6 on, all messages that were dead letters during the purge; null before level 6. */
    private @Nullable IdRuns survivors;

    boolean has(long id) {
        return id >= from || (survivors == null ? older.contains(id) : survivors.passed(id) > id);
    }

    void taken(long id, int most) {
        if (id < from && survivors == null) {
            older.add(id);
            if (older.size() > most) {
                Iterator<Long> oldestFirst = older.iterator();
                oldestFirst.next();
                oldestFirst.remove();
            }
        }
    }

    void cameBack(long id) {
        older.remove(id);
    }

    /**
     * @param remaining the messages that survived the purge, in order
     */
    void purged(long newFrom, Collection<Tracked> left) {
        from = newFrom;
        older.clear();
        survivors = survivors == null ? null : survivors(left);
    }

    private static IdRuns survivors(Collection<Tracked> left) {
        IdRuns dead = new IdRuns();
        left.stream().filter(message -> message.state.isDead()).forEach(message -> dead.add(message.id, 1));
        return dead;
    }

    /** Switches to the rules of level 6. */
    void thirdLevel(Collection<Tracked> there) {
        TreeSet<Long> all = new TreeSet<>(older);
        there.stream().filter(message -> message.id < from && !message.purged).forEach(message -> all.add(message.id));
        older.clear();
        IdRuns runs = new IdRuns();
        all.forEach(id -> runs.add(id, 1));
        survivors = runs;
    }

    /**
     * Writes the first returnable id as a varint, a varint count of older returnable ids (from 1,024 on, 2,048 plus
     * twice the count), and those ids. From level 6 on, the older ids are written by {@link IdRuns#writeRuns} instead.
     */
    void write(WireWriter out) {
        out.putVarint(from);
        if (survivors != null) {
            survivors.writeRuns(out, 0);
            return;
        }
        out.putVarint(older.size() < MANY ? older.size() : 2 * MANY + 2 * older.size());
        older.forEach(out::putVarint);
    }

    /**
     * @param limit the largest valid first id
     * @param runs true from level 6 on
     * @param interim at {@link InterimLevels}, receives the recent takes that follow if the count is odd or above
     *     1,024; otherwise null
     */
    static Returnable read(WireReader in, long queueUid, long most, boolean runs, @Nullable LastTaken interim) {
        Returnable returnable = new Returnable();
        returnable.from = in.getVarint(0, most, "first returnable id");
        if (runs) {
            IdRuns survivors = new IdRuns();
            survivors.readRuns(in, 0, returnable.from);
            returnable.survivors = survivors;
            return returnable;
        }
        int marked = (int) in.getVarint(0, Integer.MAX_VALUE, "number of older returnable ids");
        boolean many = marked >= 2 * MANY;
        boolean known = many ? marked % 2 == 1 : marked >= MANY;
        int count = many ? marked / 2 - MANY : marked % MANY;
        if ((many && count < MANY) || (known && interim == null)) {
            throw in.malformed("invalid number of older returnable ids: " + marked);
        }
        for (int i = 0; i < count; i++) {
            if (!returnable.older.add(in.getVarint(1, returnable.from, "id"))) {
                throw in.malformed("a duplicate returnable id");
            }
        }
        if (known && interim != null) {
            interim.read(in, queueUid);
        }
        return returnable;
    }
}
