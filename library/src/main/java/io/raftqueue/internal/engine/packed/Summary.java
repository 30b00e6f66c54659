package io.raftqueue.internal.engine.packed;

import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A value that is combined from one column over each node of a table, so that a search skips the nodes without a match. It
 * takes the place of a secondary index, and no memory per row.
 */
public final class Summary {
    /** The most summaries of one table. */
    private static final int MAX_SUMMARIES = 5;

    final int number;
    final int column;

    /** Null for a minimum. */
    private final @Nullable LongUnaryOperator bits;

    private Summary(int number, int column, @Nullable LongUnaryOperator bits) {
        if (number < 0 || number >= MAX_SUMMARIES) {
            throw new IllegalArgumentException("summary number " + number);
        }
        this.number = number;
        this.column = column;
        this.bits = bits;
    }

    /**
     * Returns the union of the bit sets that a function derives from the column. A row matches if it has any of the wanted
     * bits.
     *
     * @param number 0 to 4, and different for each summary of a table
     */
    public static Summary union(int number, int column, LongUnaryOperator bits) {
        return new Summary(number, column, bits);
    }

    /**
     * Returns the lowest positive value of the column, or {@link Long#MAX_VALUE} if there is none. A row matches if its
     * value is positive and at most the wanted one, which must be below that.
     *
     * @param number see {@link #union}
     */
    public static Summary minimum(int number, int column) {
        return new Summary(number, column, null);
    }

    long of(long value) {
        return bits != null ? bits.applyAsLong(value) : value > 0 ? value : Long.MAX_VALUE;
    }

    long ofNothing() {
        return bits != null ? 0 : Long.MAX_VALUE;
    }

    long combine(long one, long other) {
        return bits != null ? one | other : Math.min(one, other);
    }

    boolean matches(long summary, long wanted) {
        return bits != null ? (summary & wanted) != 0 : summary <= wanted;
    }
}
