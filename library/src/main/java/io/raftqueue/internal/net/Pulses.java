package io.raftqueue.internal.net;

import java.util.concurrent.TimeUnit;

/**
 * Tells by the pulses of {@link KeepAlive} whether the other side still reads a connection. TCP alone might notice a partition only
 * after minutes. Times are nanoseconds. Not thread-safe.
 */
final class Pulses {
    private static final long PATIENCE = TimeUnit.SECONDS.toNanos(3);

    private long cameAt;

    /** Since when one is expected; 0 if none is. */
    private long dueSince;

    /** The first one answers the greeting. */
    Pulses(long now) {
        cameAt = now;
        dueSince = now | 1;
    }

    void came(long now) {
        cameAt = now;
        dueSince = 0;
    }

    /** Data was written, or waits for it: a pulse has to follow, unless one came just before. They are sent only at intervals. */
    void expect(long now) {
        if (dueSince == 0 && now - cameAt >= KeepAlive.PAUSE_NANOS + KeepAlive.PAUSE_NANOS / 4) {
            dueSince = now | 1;
        }
    }

    boolean areOverdue(long now) {
        return dueSince != 0 && now - dueSince >= PATIENCE;
    }
}
