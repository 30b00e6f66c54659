package io.raftqueue.internal.client;

import java.util.concurrent.TimeUnit;

/**
 * Limits the size of a lane's multi-command requests to what passes quickly, so that on a narrow link the first callers
 * succeed instead of all timing out together. Not thread-safe.
 */
final class RequestSize {
    /** The default limit of nginx, less room for the request's own fields. */
    private static final int MAX_BYTES = (1 << 20) - 1_024;

    private static final int INITIAL_BYTES = 128 << 10;
    private static final int MIN_BYTES = 16 << 10;
    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** Lowered if a proxy rejects a request, so that commands that fit do not fail. */
    private long ceiling = MAX_BYTES;

    private long limit = INITIAL_BYTES;

    long limit() {
        return Math.min(limit, ceiling);
    }

    void onResponse(long bytes, long nanos) {
        if (nanos < QUICK_NANOS) {
            limit = Math.min(MAX_BYTES, Math.max(limit, 2 * bytes));
        } else if (nanos > SLOW_NANOS) {
            onTrouble(bytes);
        }
    }

    /** Called for a request that was slow or never passed. */
    void onTrouble(long bytes) {
        if (bytes > MIN_BYTES) {
            limit = Math.max(MIN_BYTES, Math.min(limit, bytes) / 2);
        }
    }

    void onTooLarge(long bytes) {
        ceiling = Math.min(ceiling, bytes / 2);
    }
}
