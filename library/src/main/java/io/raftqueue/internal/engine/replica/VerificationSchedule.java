package io.raftqueue.internal.engine.replica;

import java.util.concurrent.TimeUnit;

/**
 * Decides when the next step of the verification is due. A pass begins at the start. The pause after a pass is as long as the node has
 * run, up to a week, so a disk that is faulty from the beginning is noticed early.
 */
final class VerificationSchedule {
    /** 4 MB a second, which verifies 2 TB in a week. */
    private static final long NANOS_PER_BYTE = 250;

    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long MAX_PAUSE_NANOS = TimeUnit.DAYS.toNanos(7);

    private final long startedAt;
    private long dueAt;

    VerificationSchedule(long now) {
        startedAt = now;
        dueAt = now;
    }

    boolean isDue(long now) {
        return now - dueAt >= 0;
    }

    long nanosUntilDue(long now) {
        return Math.max(0, dueAt - now);
    }

    void onStep(long bytes, long now) {
        dueAt = now + bytes * NANOS_PER_BYTE;
    }

    void onPassComplete(long now) {
        dueAt += Math.min(MAX_PAUSE_NANOS, Math.max(MIN_PAUSE_NANOS, now - startedAt));
    }
}
