package io.raftqueue.jmx;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * The rate of a counter over about the last ten seconds, computed from the values passed to each call. Call it every
 * second, so that a single read by an operator also yields a rate.
 */
final class Rate {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    @GuardedBy("this")
    private final ArrayDeque<Sample> samples = new ArrayDeque<>();

    private record Sample(long nanos, long count) {}

    /** Returns the rate per second. An interval shorter than one second counts as one second. */
    synchronized double perSecond(long nanos, long count) {
        while (samples.size() > 1 && nanos - samples.element().nanos() > WINDOW_NANOS) {
            samples.remove();
        }
        if (!samples.isEmpty() && count < samples.getLast().count()) {
            samples.clear(); // the queue was deleted and created again
        }
        if (samples.isEmpty() || nanos - samples.getLast().nanos() >= MIN_INTERVAL_NANOS) {
            samples.add(new Sample(nanos, count));
        }
        Sample first = samples.element();
        long elapsed = Math.max(SECOND_NANOS, nanos - first.nanos());
        return (count - first.count()) * (double) SECOND_NANOS / elapsed;
    }
}
