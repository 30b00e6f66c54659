package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.backend.ClientBackend;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the round-trip time to the cluster, and from it how many requests of a lane should be in flight.
 * Thread-safe.
 */
final class RoundTrips {
    /** Nearby servers are faster with one large request at a time than with several small ones. */
    private static final long PIPELINE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

    /** A few sends gain nothing from waiting for each other, so their requests may follow sooner. */
    private static final long LIGHT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final int MAX_SMALL_REQUESTS = 7;
    static final int MAX_FULL_REQUESTS = 12;

    private static final int SAMPLES_PER_WINDOW = 32;
    private static final long MIN_SUSPENSION_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MAX_SUSPENSION_NANOS = TimeUnit.MINUTES.toNanos(10);

    @GuardedBy("this")
    private long previousMin = Long.MAX_VALUE;

    @GuardedBy("this")
    private long currentMin = Long.MAX_VALUE;

    @GuardedBy("this")
    private int samples;

    @GuardedBy("this")
    private long suspension = MIN_SUSPENSION_NANOS;

    /** The minimum of the recent samples, which excludes queueing delays; 0 until there is one. */
    private volatile long nanos;

    private volatile long suspendedUntil;

    RoundTrips(long now) {
        suspendedUntil = now;
    }

    /** Records the duration of a small request. */
    synchronized void add(long sample) {
        currentMin = Math.min(currentMin, sample);
        nanos = Math.min(previousMin, currentMin);
        if (++samples == SAMPLES_PER_WINDOW) {
            previousMin = currentMin;
            currentMin = Long.MAX_VALUE;
            samples = 0;
        }
    }

    long nanos() {
        return nanos;
    }

    /** Whether the network or the disks are slow enough that overlapping small requests reduce latency. */
    boolean isDistant() {
        return nanos >= ClientBackend.DISTANT_NANOS;
    }

    /**
     * @param full whether the next request is as large as it may be, so that waiting would not add to it
     * @param light whether the lane carries only a few sends
     */
    int maxInFlight(boolean full, boolean light, long now) {
        if (now - suspendedUntil < 0) {
            return 1;
        }
        long intervals = nanos / (light && !full ? LIGHT_INTERVAL_NANOS : PIPELINE_INTERVAL_NANOS);
        return (int)
                (full
                        ? Math.min(MAX_FULL_REQUESTS, 2 + intervals * 3 / 2)
                        : Math.max(1, Math.min(MAX_SMALL_REQUESTS, intervals)));
    }

    /**
     * Suspends pipelining after a request arrived without its predecessor, as behind a load balancer that picks a node
     * for each request. The suspension doubles while that keeps happening.
     */
    synchronized void suspendPipelining(long now) {
        if (now - suspendedUntil >= 0) {
            boolean recurring = now - suspendedUntil < MAX_SUSPENSION_NANOS;
            suspension = recurring ? Math.min(MAX_SUSPENSION_NANOS, 2 * suspension) : MIN_SUSPENSION_NANOS;
            suspendedUntil = now + suspension;
        }
    }
}
