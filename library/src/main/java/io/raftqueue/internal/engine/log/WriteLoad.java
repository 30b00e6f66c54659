package io.raftqueue.internal.engine.log;

/**
 * Classifies the log's load by the moving average of the bytes per fsync. Filling a segment with zeros spares each
 * fsync a metadata update, but writes every byte twice: that pays off only while the fsyncs are small.
 */
final class WriteLoad {
    static final long HEAVY_BYTES = 64 << 10;

    /** Lower than {@link #HEAVY_BYTES}, so that a load near the threshold does not flip back and forth. */
    private static final long LIGHT_BYTES = HEAVY_BYTES / 2;

    /** The approximate number of fsyncs that the average covers. */
    private static final int WINDOW = 32;

    private long average;
    private volatile boolean heavy;

    /** Records one fsync. Calls must not overlap. */
    void onSync(long bytes) {
        average += (bytes - average) / WINDOW;
        heavy = average >= (heavy ? LIGHT_BYTES : HEAVY_BYTES);
    }

    /** Thread-safe. */
    boolean isHeavy() {
        return heavy;
    }
}
