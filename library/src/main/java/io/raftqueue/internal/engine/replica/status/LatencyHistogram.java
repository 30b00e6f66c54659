package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.Histogram;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A latency histogram. The last one to two minutes are counted in buckets of eight steps per power of two; the totals
 * since the start use fixed bounds, for monitoring. One thread records at a time, and any thread may read.
 */
public final class LatencyHistogram {
    private static final int STEPS = 8;
    private static final int BUCKETS = 40 * STEPS;
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** From the fsync of a fast disk to longer than callers wait. */
    private static final double[] BOUNDS_SECONDS = {
        0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10
    };

    /** What was recorded within a minute. */
    private record Minute(long startedAt, AtomicLongArray counts) {
        Minute(long startedAt) {
            this(startedAt, new AtomicLongArray(BUCKETS));
        }

        boolean isRecent(long now) {
            return now - startedAt < 2 * MINUTE_NANOS;
        }
    }

    /** The newest last. */
    private volatile List<Minute> minutes = List.of();

    /** One count for each bound, and the last one for longer durations. */
    private final AtomicLongArray sinceStart = new AtomicLongArray(BOUNDS_SECONDS.length + 1);

    private final AtomicLong nanosSinceStart = new AtomicLong();

    /** 0 while no operation runs. */
    private volatile long runningSince;

    /** Marks the start of an operation. Until it ends, {@link #runningMillis} reports its duration. */
    public void begin(long now) {
        runningSince = now == 0 ? 1 : now;
    }

    public void end(long now) {
        record(now - runningSince, now);
        runningSince = 0;
    }

    /** How long the running operation has taken so far; 0 when none runs. */
    long runningMillis(long now) {
        long startedAt = runningSince;
        return startedAt == 0 ? 0 : Math.max(0, TimeUnit.NANOSECONDS.toMillis(now - startedAt));
    }

    public void record(long nanos, long now) {
        AtomicLongArray counts = minute(now).counts;
        int bucket = bucket(Math.max(1, nanos));
        counts.lazySet(bucket, counts.get(bucket) + 1);
        count(Math.max(0, nanos));
    }

    private Minute minute(long now) {
        Minute last = minutes.isEmpty() ? null : minutes.get(minutes.size() - 1);
        if (last != null && now - last.startedAt < MINUTE_NANOS) {
            return last;
        }
        Minute next = new Minute(now);
        minutes = last == null ? List.of(next) : List.of(last, next);
        return next;
    }

    private void count(long nanos) {
        int bound = 0;
        while (bound < BOUNDS_SECONDS.length && nanos / 1e9 > BOUNDS_SECONDS[bound]) {
            bound++;
        }
        nanosSinceStart.lazySet(nanosSinceStart.get() + nanos);
        sinceStart.lazySet(bound, sinceStart.get(bound) + 1);
    }

    Histogram sinceStart() {
        var atMost = new TreeMap<Double, Long>();
        long count = 0;
        for (int i = 0; i < BOUNDS_SECONDS.length; i++) {
            count += sinceStart.get(i);
            atMost.put(BOUNDS_SECONDS[i], count);
        }
        count += sinceStart.get(BOUNDS_SECONDS.length);
        return new Histogram(Collections.unmodifiableSortedMap(atMost), count, nanosSinceStart.get() / 1e9);
    }

    /** Returns the given quantile of the recent durations in milliseconds, within 12 %, or NaN if there were none. */
    double quantileMillis(double quantile, long now) {
        long[] counts = new long[BUCKETS];
        long total = 0;
        for (Minute minute : minutes) {
            for (int i = 0; i < BUCKETS && minute.isRecent(now); i++) {
                counts[i] += minute.counts.get(i);
                total += minute.counts.get(i);
            }
        }
        long rank = (long) Math.ceil(total * quantile);
        long seen = 0;
        for (int i = 0; i < BUCKETS; i++) {
            seen += counts[i];
            if (total > 0 && seen >= rank) {
                return upperBound(i) / 1e6;
            }
        }
        return Double.NaN;
    }

    private static int bucket(long nanos) {
        int power = 63 - Long.numberOfLeadingZeros(nanos);
        int step = power < 3 ? 0 : (int) ((nanos >>> (power - 3)) & (STEPS - 1));
        return Math.min(BUCKETS - 1, power * STEPS + step);
    }

    private static double upperBound(int bucket) {
        int power = bucket / STEPS;
        int step = bucket % STEPS;
        return Math.pow(2, power) * (1 + (step + 1) / (double) STEPS);
    }
}
