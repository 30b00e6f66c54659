package io.raftqueue.internal.engine.net;

import java.util.concurrent.TimeUnit;

/**
 * Detects from the bytes of {@link KeepAlive} whether the peer is still reading a connection. TCP alone might take
 * minutes to notice a partition. Times are in nanoseconds. Not thread-safe.
 */
final class KeepAliveMonitor {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private long receivedAt;

    /** Since when a keepalive has been expected; 0 if none is. */
    private long dueSince;

    /** The first keepalive is the response to the greeting. */
    KeepAliveMonitor(long now) {
        receivedAt = now;
        dueSince = now | 1;
    }

    void onReceived(long now) {
        receivedAt = now;
        dueSince = 0;
    }

    /**
     * Records that data was written or is pending. A keepalive must follow, unless one has just arrived: they are sent
     * only at intervals.
     */
    void expect(long now) {
        if (dueSince == 0 && now - receivedAt >= KeepAlive.INTERVAL_NANOS + KeepAlive.INTERVAL_NANOS / 4) {
            dueSince = now | 1;
        }
    }

    boolean isOverdue(long now) {
        return dueSince != 0 && now - dueSince >= TIMEOUT_NANOS;
    }
}
