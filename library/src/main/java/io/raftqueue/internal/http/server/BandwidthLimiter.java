package io.raftqueue.internal.http.server;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A bandwidth limit in bytes per second, shared by many connections. Allows bursts. */
final class BandwidthLimiter {
    private final long bytesPerSecond;
    private final long allowanceNanos;
    // The time at which all recorded bytes would have been transferred at the configured rate.
    private final AtomicLong doneAt = new AtomicLong(System.nanoTime());

    BandwidthLimiter(long bytesPerSecond, long burstBytes) {
        this.bytesPerSecond = bytesPerSecond;
        this.allowanceNanos = TimeUnit.SECONDS.toNanos(burstBytes) / bytesPerSecond;
    }

    /** Records transferred bytes, and returns whether more may be transferred immediately. */
    boolean allows(long bytes) {
        long now = System.nanoTime();
        long cost = TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        long earliest = now - allowanceNanos;
        return doneAt.updateAndGet(before -> (before - earliest < 0 ? earliest : before) + cost) - now < 0;
    }
}
