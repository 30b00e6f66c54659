package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * Recognizes sequential readers by their cache misses, and decides how far to read ahead for them. The window grows with
 * each miss that continues where an earlier read ended, so the bytes read in vain stay proportional to the bytes used.
 * Thread-safe.
 */
final class ReadAhead {
    static final int MAX_WINDOW = 256 << 10;
    private static final int MIN_WINDOW = 8 << 10;
    private static final int GROWTH = 4;
    private static final int STREAMS = 64;

    private final long maxGap;
    private final int maxWindow;

    @GuardedBy("this")
    private final long[] sources = new long[STREAMS];

    @GuardedBy("this")
    private final long[] positions = new long[STREAMS];

    /** The window of each stream's next read, or 0 for an unused slot. */
    @GuardedBy("this")
    private final int[] windows = new int[STREAMS];

    @GuardedBy("this")
    private int oldest;

    /**
     * @param maxGap how far a reader may skip and still count as sequential
     * @param cacheBytes the size of the cache that holds what was read ahead
     */
    ReadAhead(long maxGap, long cacheBytes) {
        this.maxGap = maxGap;
        this.maxWindow = (int) Math.min(MAX_WINDOW, cacheBytes / GROWTH);
    }

    /** Returns the bytes to read ahead for a miss at this position. Of concurrent readers, only one gets a window. */
    synchronized int begin(long source, long position) {
        for (int i = 0; i < STREAMS; i++) {
            long gap = position - positions[i];
            if (windows[i] > 0 && sources[i] == source && gap >= 0 && gap <= maxGap) {
                int window = windows[i];
                windows[i] = 0;
                return window;
            }
        }
        return 0;
    }

    /** Records the position after a read that had this window. */
    synchronized void end(long source, long position, int window) {
        sources[oldest] = source;
        positions[oldest] = position;
        windows[oldest] = Math.min(maxWindow, Math.max(MIN_WINDOW, window * GROWTH));
        oldest = (oldest + 1) % STREAMS;
    }
}
