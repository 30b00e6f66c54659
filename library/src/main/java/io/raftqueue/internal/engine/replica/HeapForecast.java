package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.heap.JvmHeap;
import io.raftqueue.internal.model.command.QueueUsage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates how much heap a stored state needs, from the part that fits, while the state is built from a snapshot or
 * from log entries. It never stops that: only an {@link OutOfMemoryError} proves that the rest does not fit. If the JVM
 * ends at that error, the estimate is logged shortly before. Not thread-safe.
 */
final class HeapForecast {
    private static final Logger LOG = LoggerFactory.getLogger(HeapForecast.class);
    private static final long MIB = 1 << 20;

    /** Below this share of the heap nothing is measured, because each measurement is a full collection. */
    private static final double MEASURED_SHARE = 0.6;

    /** Measurements become more frequent as the free heap shrinks, but no further than at this share. */
    private static final double MIN_STEP_SHARE = 0.1;

    private static final int MIN_MEASUREMENTS = 4;

    /** What a short sample measures is mostly caches and buffers, which do not keep growing. */
    private static final int MAX_EXTRAPOLATION = 16;

    private final String source;
    private final long start;
    private final long end;
    private long nextCheck;
    private long firstAt = -1;
    private long firstLive;
    /** The latest estimate in the log. It is corrected if a larger sample shows that it was off by a quarter. */
    private long logged;

    /**
     * @param source what is being loaded, for messages
     * @param start the progress at the beginning, in any unit in which the state grows about evenly
     * @param end the progress when the state is complete
     */
    HeapForecast(String source, long start, long end) {
        this.source = source;
        this.start = start;
        this.end = end;
        this.nextCheck = start + 1;
    }

    /** Call it often while the state grows. */
    void onProgress(long done) {
        if (done < nextCheck || done >= end || JvmHeap.used() < MEASURED_SHARE * JvmHeap.max()) {
            return;
        }
        if (!JvmHeap.endsWhenFull()) {
            nextCheck = Long.MAX_VALUE;
            return;
        }
        long max = JvmHeap.max();
        long live = JvmHeap.live();
        // The first measurement cannot tell the state from the rest of the process, so it only schedules the second.
        double growth = (double) live / (done - start);
        if (firstAt < 0) {
            firstAt = done;
            firstLive = live;
        } else {
            growth = Math.max(0, (double) (live - firstLive) / (done - firstAt));
            long expected = live + furtherGrowth(live - firstLive, done - firstAt, end - done);
            if (live > MEASURED_SHARE * max && expected > max && Math.abs(expected - logged) > logged / 4) {
                logged = expected;
                LOG.warn("probably {}", advice(done, expected, 0));
            }
        }
        double room = Math.max((double) (max - live), MIN_STEP_SHARE * max) / 3;
        nextCheck = done + Math.max(1, (long) Math.min((double) (end - start) / MIN_MEASUREMENTS, room / growth));
    }

    /** Returns the bytes that the remaining progress adds, given that the sampled progress has added {@code grown}. */
    static long furtherGrowth(long grown, long sampled, long remaining) {
        return (long) (Math.max(0, grown) * Math.min(MAX_EXTRAPOLATION, (double) remaining / sampled));
    }

    /**
     * Returns the error for a state that did not fit.
     *
     * @param expected the heap that the complete state would take
     * @param others the heap that the rest of the process takes
     */
    IllegalStateException failure(long done, long expected, long others, OutOfMemoryError cause) {
        String advice = advice(done, expected, others);
        // Another thread may have run out of memory first, and then its error is reported as the cause of the stop.
        LOG.error("{}", advice);
        return new IllegalStateException(advice, cause);
    }

    /** A node accepts no more tracked messages once its state and the snapshot allowance take half of the heap, hence twice both. */
    private String advice(long done, long stateBytes, long others) {
        long heap = Math.max(others + 2 * QueueUsage.withSnapshotAllowance(stateBytes), JvmHeap.max() / 2 * 3);
        long percent = done >= end ? 100 : Math.max(1, 100 * (done - start) / (end - start));
        return "too little heap for the stored state: judging by the first " + percent
                + " % of " + source + ", it needs about " + stateBytes / MIB + " MiB, and the whole heap has "
                + JvmHeap.max() / MIB + " MiB. No data is lost. Give the JVM at least -Xmx" + (heap / MIB + 1) + "m";
    }
}
