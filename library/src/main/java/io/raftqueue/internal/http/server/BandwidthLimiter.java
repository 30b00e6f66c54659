package io.raftqueue.internal.http.server;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A limit in bytes a second that many connections share. It allows bursts. */
final class BandwidthLimiter {
    private final long bytesPerSecond;
    private final long allowanceNanos;
    // When all counted bytes would have been moved at this pace.
    private final AtomicLong doneAt = new AtomicLong(System.nanoTime());

    BandwidthLimiter(long bytesPerSecond, long burstBytes) {
        this.bytesPerSecond = bytesPerSecond;
        this.allowanceNanos = TimeUnit.SECONDS.toNanos(burstBytes) / bytesPerSecond;
    }

    /** Counts bytes that were moved. Returns whether more may be moved at once. */
    boolean allows(long bytes) {
        long now = System.nanoTime();
        long cost = TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        long earliest = now - allowanceNanos;
        return doneAt.updateAndGet(before -> (before - earliest < 0 ? earliest : before) + cost) - now < 0;
    }
}
