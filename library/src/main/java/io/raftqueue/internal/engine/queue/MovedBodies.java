package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.packed.Summary;
import java.util.ArrayList;
import java.util.List;

/**
 * Maps the rewritten bodies of a queue's range to their numbers in {@link SecondaryBodies}. The messages stay in the
 * range, and a run that was rewritten together takes as much memory as one message. Empty before level 6.
 */
final class MovedBodies {
    // The columns of a run.
    private static final int FIRST_ID = 0;
    private static final int COUNT = 1;
    private static final int FIRST_BODY = 2;

    private static final Summary OLDEST_BODY = Summary.minimum(0, FIRST_BODY);

    /** A run may still cover ids that were removed from the range. */
    private final PackedTable runs = PackedTable.withKey();

    /** Returns the number of the message's body, or 0 if it was not moved. */
    long body(long id) {
        Row run = runs.floor(id);
        return run == null || id >= end(run) ? 0 : run.get(FIRST_BODY) + id - run.get(FIRST_ID);
    }

    private static long end(Row run) {
        return run.get(FIRST_ID) + run.get(COUNT);
    }

    /**
     * Returns how many ids starting at {@code id} have contiguous bodies; {@link Long#MAX_VALUE} if no later body was
     * moved.
     */
    long contiguousCount(long id) {
        Row run = runs.floor(id);
        if (run != null && id < end(run)) {
            return end(run) - id;
        }
        Row next = runs.ceiling(id + 1);
        return next == null ? Long.MAX_VALUE : next.get(FIRST_ID) - id;
    }

    /** Returns the ids of the range whose moved bodies have numbers below {@code endBody}. */
    List<Long> idsWithBodyBelow(long endBody, MessageIdRange range) {
        List<Long> ids = new ArrayList<>();
        for (Row run = runs.firstMatch(OLDEST_BODY, endBody - 1, 0);
                run != null;
                run = runs.firstMatch(OLDEST_BODY, endBody - 1, end(run))) {
            long to = run.get(FIRST_ID) + Math.min(run.get(COUNT), endBody - run.get(FIRST_BODY));
            for (long id = range.next(run.get(FIRST_ID)); id < to; id = range.next(id + 1)) {
                ids.add(id);
            }
        }
        return ids;
    }

    /** Records that the message's body was rewritten under a new number. */
    void recordMove(long id, long body) {
        Row run = runs.floor(id);
        if (run != null && id < end(run)) { // moved before: split the run
            long from = run.get(FIRST_ID);
            long to = end(run);
            long firstBody = run.get(FIRST_BODY);
            runs.remove(from);
            put(from, id - from, firstBody);
            put(id + 1, to - id - 1, firstBody + id + 1 - from);
            run = runs.floor(id);
        }
        if (run != null && end(run) == id && run.get(FIRST_BODY) + run.get(COUNT) == body) {
            put(run.get(FIRST_ID), run.get(COUNT) + 1, run.get(FIRST_BODY));
        } else {
            put(id, 1, body);
        }
    }

    private void put(long id, long count, long body) {
        if (count > 0) {
            runs.put(id, count, body);
        }
    }

    /** Discards the entries before this id, whose messages have all been removed. */
    void removeBefore(long firstId) {
        for (Row run = runs.first(); run != null && run.get(FIRST_ID) < firstId; run = runs.first()) {
            long removed = firstId - run.get(FIRST_ID);
            long count = run.get(COUNT) - removed;
            long body = run.get(FIRST_BODY) + removed;
            runs.remove(run.get(FIRST_ID));
            put(firstId, count, body);
        }
    }

    long heapBytes() {
        return runs.heapBytes();
    }

    /**
     * Writes a varint run count, then for each: varint distance from the end of the previous run, length minus 1,
     * number of the first body.
     */
    void write(Image image, long firstId) {
        image.add(runs, (frozen, out) -> {
            out.putVarint(frozen.size());
            long previous = firstId;
            for (Row run = frozen.first(); run != null; run = run.next()) {
                out.putVarint(run.get(FIRST_ID) - previous);
                out.putVarint(run.get(COUNT) - 1);
                out.putVarint(run.get(FIRST_BODY));
                previous = end(run);
            }
        });
    }

    /**
     * @param secondary the body queue that holds the moved bodies
     */
    void read(WireReader in, long firstId, long nextId, SecondaryBodies secondary) {
        int count = in.getCount(0, Integer.MAX_VALUE, 3, "number of runs of moved bodies");
        long previous = firstId;
        for (int i = 0; i < count; i++) {
            long id = previous + in.getVarint(0, nextId - previous, "distance of a moved body");
            long length = 1 + in.getVarint(0, nextId - id, "length of a run of moved bodies");
            long body = secondary.readBody(in);
            if (id + length > nextId || body + length > secondary.next()) {
                throw in.malformed("moved bodies beyond the last one");
            }
            runs.put(id, length, body);
            previous = id + length;
        }
    }
}
