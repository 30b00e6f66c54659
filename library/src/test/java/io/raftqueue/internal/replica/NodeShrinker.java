package io.raftqueue.internal.replica;

import java.util.BitSet;
import java.util.function.Function;

/**
 * Removes the steps of a schedule that are not needed to reproduce its violation, in ever smaller chunks (Zeller,
 * Hildebrandt: delta debugging, 2002). A step's choices depend only on its number, so the remaining steps are
 * unchanged.
 */
final class NodeShrinker {
    private static final int MOST_RUNS = 3_000;

    private final Function<BitSet, NodeSchedule> schedule;
    private final String kind;
    private int runs;

    private NodeShrinker(Function<BitSet, NodeSchedule> schedule, String kind) {
        this.schedule = schedule;
        this.kind = kind;
    }

    /**
     * Returns the steps that can be skipped.
     *
     * @param schedule creates a new schedule that skips the given steps
     */
    static BitSet shrink(Function<BitSet, NodeSchedule> schedule, String verdict) {
        return new NodeShrinker(schedule, kind(verdict)).shrink();
    }

    /** Returns the violation's prefix, because the rest of its text varies with the steps. */
    static String kind(String verdict) {
        return verdict.substring(0, verdict.indexOf(':') + 1);
    }

    private BitSet shrink() {
        BitSet leftOut = new BitSet();
        for (int length = NodeSchedule.STEPS / 2; length > 0; length = next(length, leftOut)) {
            for (int from = 0; from < NodeSchedule.STEPS && runs < MOST_RUNS; from += length) {
                BitSet more = (BitSet) leftOut.clone();
                more.set(from, Math.min(NodeSchedule.STEPS, from + length));
                if (more.cardinality() > leftOut.cardinality() && fails(more)) {
                    leftOut = more;
                }
            }
        }
        return leftOut;
    }

    private int rest = NodeSchedule.STEPS;

    /** Returns the next chunk length. Single steps are retried for as long as some can be removed. */
    private int next(int length, BitSet leftOut) {
        int left = NodeSchedule.STEPS - leftOut.cardinality();
        boolean again = length == 1 && left < rest && runs < MOST_RUNS;
        rest = left;
        return again ? 1 : length / 2;
    }

    private boolean fails(BitSet leftOut) {
        runs++;
        return schedule.apply(leftOut).run().verdicts().stream().anyMatch(v -> kind(v).equals(kind));
    }
}
