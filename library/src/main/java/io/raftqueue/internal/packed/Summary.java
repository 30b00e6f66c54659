package io.raftqueue.internal.packed;

import java.util.function.ToLongFunction;

/**
 * A value that is computed from each row and combined over each node of a table, so that a search skips the nodes without
 * a match. It takes the place of a secondary index, and no memory per row.
 */
public final class Summary {
    /** The most summaries of one table. */
    private static final int MAX_SUMMARIES = 3;

    final int number;
    final ToLongFunction<Row> ofRow;
    private final boolean union;

    private Summary(int number, ToLongFunction<Row> ofRow, boolean union) {
        if (number < 0 || number >= MAX_SUMMARIES) {
            throw new IllegalArgumentException("summary number " + number);
        }
        this.number = number;
        this.ofRow = ofRow;
        this.union = union;
    }

    /**
     * Returns the union of bit sets. A row matches if it has any of the wanted bits.
     *
     * @param number 0 to 2, and different for each summary of a table
     */
    public static Summary union(int number, ToLongFunction<Row> bits) {
        return new Summary(number, bits, true);
    }

    /**
     * Returns the minimum, which is {@link Long#MAX_VALUE} for no rows. A row matches if it has at most the wanted value.
     *
     * @param number see {@link #union}
     */
    public static Summary minimum(int number, ToLongFunction<Row> value) {
        return new Summary(number, value, false);
    }

    long ofNothing() {
        return union ? 0 : Long.MAX_VALUE;
    }

    long combine(long one, long other) {
        return union ? one | other : Math.min(one, other);
    }

    boolean matches(long value, long wanted) {
        return union ? (value & wanted) != 0 : value <= wanted;
    }
}
