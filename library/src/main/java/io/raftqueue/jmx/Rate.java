package io.raftqueue.jmx;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The rate of a counter over about the last ten seconds. Sample it within a second of each change, so that a single read
 * by an operator also yields a rate. A counter that does not change needs no samples.
 */
final class Rate {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long[] NONE = {};

    /** Pairs of a time and the count from then on, oldest first. Only the first may precede the window. */
    @GuardedBy("this")
    private long[] samples = NONE;

    synchronized void sample(long nanos, long count) {
        if (samples.length > 0 && count < samples[samples.length - 1]) {
            samples = NONE; // the queue was deleted and created again
        }
        if (samples.length == 0 || count > samples[samples.length - 1]) {
            samples = Arrays.copyOfRange(samples, windowStart(nanos), samples.length + 2);
            samples[samples.length - 2] = nanos;
            samples[samples.length - 1] = count;
        }
    }

    /** Returns the rate per second. An interval shorter than one second counts as one second. */
    synchronized double perSecond(long nanos, long count) {
        if (samples.length == 0) {
            return 0;
        }
        int first = windowStart(nanos);
        // After an older sample, the counter stood still at least until a second before the window.
        long elapsed = Math.max(SECOND_NANOS, Math.min(WINDOW_NANOS + SECOND_NANOS, nanos - samples[first]));
        return Math.max(0, count - samples[first + 1]) * (double) SECOND_NANOS / elapsed;
    }

    /** Returns the position of the last sample before the window, or else of the first. */
    @GuardedBy("this")
    private int windowStart(long nanos) {
        int first = 0;
        while (first + 2 < samples.length && nanos - samples[first + 2] >= WINDOW_NANOS) {
            first += 2;
        }
        return first;
    }
}
