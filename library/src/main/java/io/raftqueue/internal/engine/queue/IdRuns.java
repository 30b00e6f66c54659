package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import java.util.Objects;

/** A run-length encoded set of ids: consecutive ids cost as much memory and time as one. */
final class IdRuns {
    private static final int FIRST = 0;
    private static final int LENGTH = 1;

    /** Receives a run as its first id and its exclusive end. */
    interface Visitor {
        void run(long from, long to);
    }

    /** Runs are never adjacent. */
    private final PackedTable runs;

    private long count;

    IdRuns() {
        this(PackedTable.withKey(), 0);
    }

    private IdRuns(PackedTable runs, long count) {
        this.runs = runs;
        this.count = count;
    }

    /** Returns an independent copy, in constant time. */
    IdRuns copy() {
        return new IdRuns(runs.copy(), count);
    }

    private static long end(Row run) {
        return run.get(FIRST) + run.get(LENGTH);
    }

    long count() {
        return count;
    }

    long heapBytes() {
        return runs.heapBytes();
    }

    boolean isEmpty() {
        return count == 0;
    }

    long first() {
        return Objects.requireNonNull(runs.first()).get(FIRST);
    }

    /** Returns the number of ids in the set that are smaller than {@code id}. May read every run before it. */
    long countBelow(long id) {
        if (count == 0) { // the usual case, asked several times for each message
            return 0;
        }
        if (id >= end(Objects.requireNonNull(runs.floor(Long.MAX_VALUE)))) { // a topic asks so for each message
            return count;
        }
        long before = 0;
        for (Row run = runs.first(); run != null && run.get(FIRST) < id; run = run.next()) {
            before += Math.min(id, end(run)) - run.get(FIRST);
        }
        return before;
    }

    /** Returns the id that is not in the set and has {@code id - countBelow(id) == rank}. Reads every run before it. */
    long absentWithRank(long rank) {
        long id = rank;
        for (Row run = runs.first(); run != null && run.get(FIRST) <= id; run = run.next()) {
            id += run.get(LENGTH);
        }
        return id;
    }

    /** Returns the smallest id at or after {@code id} that is not in the set. */
    long nextAbsent(long id) {
        Row run = runs.floor(id);
        return run == null ? id : Math.max(id, end(run));
    }

    /** Returns the smallest id at or after {@code id} that is in the set, or {@link Long#MAX_VALUE}. */
    long nextPresent(long id) {
        Row run = runs.ceiling(id);
        return nextAbsent(id) > id ? id : run == null ? Long.MAX_VALUE : run.get(FIRST);
    }

    /** Adds {@code number} consecutive ids starting at {@code id}. None may be in the set already. */
    void add(long id, long number) {
        Row before = runs.floor(id - 1);
        long from = before != null && end(before) == id ? before.get(FIRST) : id;
        Row following = runs.find(id + number);
        long to = following == null ? id + number : end(following);
        if (following != null) {
            runs.remove(id + number);
        }
        runs.put(from, to - from);
        count += number;
    }

    /** Removes an id that is in the set. */
    void remove(long id) {
        Row run = Objects.requireNonNull(runs.floor(id));
        long from = run.get(FIRST);
        long to = end(run);
        if (from == id) {
            runs.remove(id);
        } else {
            runs.put(from, id - from);
        }
        if (id + 1 < to) {
            runs.put(id + 1, to - id - 1);
        }
        count--;
    }

    void removeFirstRun() {
        Row run = Objects.requireNonNull(runs.first());
        count -= run.get(LENGTH);
        runs.remove(run.get(FIRST));
    }

    void forEach(Visitor visitor) {
        runs.forEach(run -> visitor.run(run.get(FIRST), end(run)));
    }

    /**
     * Writes a varint run count, then for each run: varint distance from the previous run (or from the id
     * {@code before}); varint length minus 1.
     */
    void writeRuns(Image image, long before) {
        image.add(runs, (frozen, out) -> {
            out.putVarint(frozen.size());
            long previous = before;
            for (Row run = frozen.first(); run != null; run = run.next()) {
                out.putVarint(run.get(FIRST) - previous);
                out.putVarint(run.get(LENGTH) - 1);
                previous = end(run);
            }
        });
    }

    /** Reads the output of {@link #writeRuns} into this empty set. All ids must be below {@code end}. */
    void readRuns(WireReader in, long before, long end) {
        int runCount = in.getCount(0, Integer.MAX_VALUE, 2, "number of runs of ids");
        long previous = before;
        for (int i = 0; i < runCount; i++) {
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
    void write(Image image, long before) {
        image.add(runs, (frozen, out) -> {
            long previous = before;
            for (Row run = frozen.first(); run != null; run = run.next()) {
                for (long id = run.get(FIRST); id < end(run); id++) {
                    out.putVarint(id - previous - 1);
                    previous = id;
                }
            }
        });
    }
}
