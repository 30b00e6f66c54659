package io.raftqueue.internal.engine.packed;

/** A node of the B+ tree of a {@link PackedTable}. It is never empty. */
abstract sealed class Node permits Page, Branch {
    /** Only the table with this owner may change the node. Any other copies it first. */
    final Object owner;

    /** The number of rows or children. */
    int size;

    /** A bit for each cached {@link Summary}. Frozen tables read no summaries, so a shared node may cache them too. */
    private int cached;

    // Fields instead of an array, which would double the cache misses of summarizing a branch.
    private long summary0;
    private long summary1;
    private long summary2;
    private long summary3;
    private long summary4;

    Node(Object owner) {
        this.owner = owner;
    }

    abstract Node copy(Object newOwner);

    abstract int capacity();

    abstract long heapBytes();

    /** Returns a part of the lowest key, of a node that was just split off. */
    abstract long firstKey(int column);

    final boolean hasSummary(int number) {
        return (cached & 1 << number) != 0;
    }

    final long summary(int number) {
        return switch (number) {
            case 0 -> summary0;
            case 1 -> summary1;
            case 2 -> summary2;
            case 3 -> summary3;
            default -> summary4;
        };
    }

    final void cacheSummary(int number, long value) {
        cached |= 1 << number;
        switch (number) {
            case 0 -> summary0 = value;
            case 1 -> summary1 = value;
            case 2 -> summary2 = value;
            case 3 -> summary3 = value;
            default -> summary4 = value;
        }
    }

    final void discardSummaries() {
        cached = 0;
    }
}
