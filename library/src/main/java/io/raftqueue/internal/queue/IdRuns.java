package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A run-length encoded set of ids: consecutive ids cost as much memory and time as one. */
final class IdRuns {
    /** Maps the first id of each run to its exclusive end. Runs are never adjacent. */
    private final TreeMap<Long, Long> ends = new TreeMap<>();

    private long count;

    long count() {
        return count;
    }

    int runCount() {
        return ends.size();
    }

    boolean isEmpty() {
        return count == 0;
    }

    long first() {
        return ends.firstKey();
    }

    /** Returns the number of ids in the set that are smaller than {@code id}. */
    long countBelow(long id) {
        if (count == 0) { // the usual case, asked several times for each message
            return 0;
        }
        long before = 0;
        for (Map.Entry<Long, Long> run : ends.headMap(id).entrySet()) {
            before += Math.min(id, run.getValue()) - run.getKey();
        }
        return before;
    }

    /** Returns the smallest id at or after {@code id} that is not in the set. */
    long nextAbsent(long id) {
        Map.Entry<Long, Long> run = ends.floorEntry(id);
        return run == null ? id : Math.max(id, run.getValue());
    }

    /** Returns the smallest id at or after {@code id} that is in the set, or {@link Long#MAX_VALUE}. */
    long nextPresent(long id) {
        Long run = ends.ceilingKey(id);
        return nextAbsent(id) > id ? id : run == null ? Long.MAX_VALUE : run;
    }

    /** Adds {@code number} consecutive ids starting at {@code id}. None may be in the set already. */
    void add(long id, long number) {
        Map.Entry<Long, Long> before = ends.lowerEntry(id);
        Long followingEnd = ends.remove(id + number);
        ends.put(
                before != null && before.getValue() == id ? before.getKey() : id,
                followingEnd == null ? id + number : followingEnd);
        count += number;
    }

    /** Removes the first run and returns its length. */
    long removeFirstRun() {
        Map.Entry<Long, Long> run = ends.pollFirstEntry();
        long length = run.getValue() - run.getKey();
        count -= length;
        return length;
    }

    /** Returns the runs in order, each as its first id and its exclusive end. */
    Set<Map.Entry<Long, Long>> runs() {
        return ends.entrySet();
    }

    /**
     * Writes a varint run count, then for each run: varint distance from the previous run (or from the id
     * {@code before}); varint length minus 1.
     */
    void writeRuns(WireWriter out, long before) {
        out.putVarint(ends.size());
        long previous = before;
        for (Map.Entry<Long, Long> run : ends.entrySet()) {
            out.putVarint(run.getKey() - previous);
            out.putVarint(run.getValue() - run.getKey() - 1);
            previous = run.getValue();
        }
    }

    /** Reads the output of {@link #writeRuns} into this empty set. All ids must be below {@code end}. */
    void readRuns(WireReader in, long before, long end) {
        int runs = in.getCount(0, Integer.MAX_VALUE, 2, "number of runs of ids");
        long previous = before;
        for (int i = 0; i < runs; i++) {
            long from = previous + in.getVarint(1, Math.max(1, end - previous), "distance of a run of ids");
            long length = 1 + in.getVarint(0, Math.max(0, end - from), "length of a run of ids");
            if (from + length > end) {
                throw in.malformed("ids up to " + (from + length - 1) + ", beyond the last one");
            }
            add(from, length);
            previous = from + length;
        }
    }

    /** Writes each id as its distance from the previous one, minus 1. Takes a byte per id; used before level 6. */
    void write(WireWriter out, long before) {
        long previous = before;
        for (Map.Entry<Long, Long> run : ends.entrySet()) {
            for (long id = run.getKey(); id < run.getValue(); id++) {
                out.putVarint(id - previous - 1);
                previous = id;
            }
        }
    }
}
