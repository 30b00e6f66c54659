package io.raftqueue.internal.engine.replica;

import java.util.BitSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Removes the steps of a schedule that are not needed to reproduce its violation, in ever smaller chunks (Zeller,
 * Hildebrandt: delta debugging, 2002). A step's choices depend only on its number, so the remaining steps are
 * unchanged.
 */
final class NodeShrinker {
    private static final int MAX_RUNS = 600;

    private final Function<BitSet, NodeSchedule> schedule;
    private final String kind;
    private final BooleanSupplier hasTime;
    private int runs;

    private NodeShrinker(Function<BitSet, NodeSchedule> schedule, String kind, BooleanSupplier hasTime) {
        this.schedule = schedule;
        this.kind = kind;
        this.hasTime = hasTime;
    }

    /**
     * Returns the steps that can be skipped.
     *
     * @param schedule creates a new schedule that skips the given steps
     * @param hasTime whether another run may begin
     */
    static BitSet shrink(Function<BitSet, NodeSchedule> schedule, String violation, BooleanSupplier hasTime) {
        return new NodeShrinker(schedule, kind(violation), hasTime).shrink();
    }

    /** Returns the violation's prefix, because the rest of its text varies with the steps. */
    static String kind(String violation) {
        return violation.substring(0, violation.indexOf(':') + 1);
    }

    private BitSet shrink() {
        BitSet skipped = new BitSet();
        for (int length = NodeSchedule.STEPS / 2; length > 0; length = next(length, skipped)) {
            for (int from = 0; from < NodeSchedule.STEPS && runs < MAX_RUNS && hasTime.getAsBoolean(); from += length) {
                BitSet candidate = (BitSet) skipped.clone();
                candidate.set(from, Math.min(NodeSchedule.STEPS, from + length));
                if (candidate.cardinality() > skipped.cardinality() && fails(candidate)) {
                    skipped = candidate;
                }
            }
        }
        return skipped;
    }

    private int previousRemaining = NodeSchedule.STEPS;

    /** Returns the next chunk length. Single steps are retried for as long as some can be removed. */
    private int next(int length, BitSet skipped) {
        int remaining = NodeSchedule.STEPS - skipped.cardinality();
        boolean again = length == 1 && remaining < previousRemaining && runs < MAX_RUNS;
        previousRemaining = remaining;
        return again ? 1 : length / 2;
    }

    private boolean fails(BitSet skipped) {
        runs++;
        return schedule.apply(skipped).run().violations().stream().anyMatch(v -> kind(v).equals(kind));
    }
}
