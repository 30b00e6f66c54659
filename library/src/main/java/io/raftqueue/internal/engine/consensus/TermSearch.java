package io.raftqueue.internal.engine.consensus;

/** Finds entries by term. Terms never decrease along a log, so this is a binary search. */
public final class TermSearch {
    private TermSearch() {}

    /**
     * Returns the highest index in floor..from whose term is at most {@code term}, or {@code floor} if there is none.
     */
    public static long lastAtMost(RaftStorage storage, long from, long term, long floor) {
        long low = floor;
        long high = Math.max(floor, from);
        while (low < high) {
            long middle = low + (high - low + 1) / 2;
            long middleTerm = storage.termAt(middle);
            if (middleTerm == -1 || middleTerm <= term) { // a compacted entry is older than all others
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
