package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.Map;
import java.util.TreeMap;

/**
 * Maps the rewritten bodies of a queue's range to their numbers in {@link SecondaryBodies}. The messages stay in the
 * range, and a run that was rewritten together takes as much memory as one message. Empty before level 6.
 */
final class MovedBodies {
    /**
     * @param body the number of the first body
     */
    private record Run(long count, long body) {}

    /** Keyed by the first id of each run. A run may still cover ids that were removed from the range. */
    private final TreeMap<Long, Run> runs = new TreeMap<>();

    /** Returns the number of the message's body, or 0 if it was not moved. */
    long body(long id) {
        Map.Entry<Long, Run> run = runs.floorEntry(id);
        return run == null || id >= end(run) ? 0 : run.getValue().body() + id - run.getKey();
    }

    private static long end(Map.Entry<Long, Run> run) {
        return run.getKey() + run.getValue().count();
    }

    /**
     * Returns how many ids starting at {@code id} have contiguous bodies; {@link Long#MAX_VALUE} if no later body was
     * moved.
     */
    long contiguousCount(long id) {
        Map.Entry<Long, Run> run = runs.floorEntry(id);
        if (run != null && id < end(run)) {
            return end(run) - id;
        }
        Long next = runs.higherKey(id);
        return next == null ? Long.MAX_VALUE : next - id;
    }

    /** Records that the message's body was rewritten under a new number. */
    void recordMove(long id, long body) {
        Map.Entry<Long, Run> run = runs.floorEntry(id);
        if (run != null && id < end(run)) { // moved before: split the run
            Run whole = run.getValue();
            runs.remove(run.getKey());
            put(run.getKey(), id - run.getKey(), whole.body());
            put(id + 1, end(run) - id - 1, whole.body() + id + 1 - run.getKey());
            run = runs.floorEntry(id);
        }
        if (run != null
                && end(run) == id
                && run.getValue().body() + run.getValue().count() == body) {
            put(run.getKey(), run.getValue().count() + 1, run.getValue().body());
        } else {
            put(id, 1, body);
        }
    }

    private void put(long id, long count, long body) {
        if (count > 0) {
            runs.put(id, new Run(count, body));
        }
    }

    /** Discards the entries before this id, whose messages have all been removed. */
    void removeBefore(long firstId) {
        while (!runs.isEmpty() && runs.firstKey() < firstId) {
            Map.Entry<Long, Run> run = runs.pollFirstEntry();
            long removed = firstId - run.getKey();
            put(firstId, run.getValue().count() - removed, run.getValue().body() + removed);
        }
    }

    /**
     * Writes a varint run count, then for each: varint distance from the end of the previous run, length minus 1,
     * number of the first body.
     */
    void write(WireWriter out, long firstId) {
        out.putVarint(runs.size());
        long previous = firstId;
        for (Map.Entry<Long, Run> run : runs.entrySet()) {
            out.putVarint(run.getKey() - previous);
            out.putVarint(run.getValue().count() - 1);
            out.putVarint(run.getValue().body());
            previous = end(run);
        }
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
            runs.put(id, new Run(length, body));
            previous = id + length;
        }
    }
}
