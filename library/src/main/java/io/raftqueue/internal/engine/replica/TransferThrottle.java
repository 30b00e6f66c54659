package io.raftqueue.internal.engine.replica;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many chunks a leader's snapshot transfers may have in flight together. It samples how long entries take from
 * their append to their commit. The window is halved while that delay is far above the usual one, and otherwise grows by one
 * chunk at a time. Owned by the Raft thread.
 */
final class TransferThrottle {
    static final int MAX_WINDOW = 16;

    /** A window below one chunk stands for pauses: at this one, a transfer pauses twice as long as each chunk took. */
    static final double MIN_WINDOW = 1 / 3.0;

    /** Commits suffer if they take this many times their usual delay, plus {@link #TOLERANCE_NANOS}. */
    private static final double SLOWDOWN = 1.75;

    /** Keeps scheduling noise from counting where commits take a fraction of a millisecond. */
    private static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The approximate number of intervals that the usual delay covers. */
    private static final int USUAL_INTERVALS = 4;

    private double window = MAX_WINDOW;
    private long usualNanos;

    /** The entry whose commit is being timed, or 0. */
    private long timedIndex;

    private long timedSince;
    private long totalNanos;
    private int samples;
    private long adjustedAt;

    /** Returns the number of chunks that may be in flight. */
    double window() {
        return window;
    }

    /** Called after each batch of the leader. */
    void onBatch(long lastIndex, long commitIndex, long now) {
        if (timedIndex != 0 && commitIndex >= timedIndex) {
            totalNanos += now - timedSince;
            samples++;
            timedIndex = 0;
        }
        if (timedIndex == 0 && lastIndex > commitIndex) {
            timedIndex = lastIndex;
            timedSince = now;
        }
    }

    /** The entry that was being timed may never be committed. */
    void onLeadershipLost() {
        timedIndex = 0;
    }

    /** @param competing whether transfers run that commits do not have to wait for */
    void tick(boolean competing, long now) {
        if (Math.abs(now - adjustedAt) < INTERVAL_NANOS) {
            return;
        }
        adjustedAt = now;
        long delay = samples > 0 ? totalNanos / samples : timedIndex != 0 ? now - timedSince : 0;
        // A delay that persists at the smallest window has another cause, such as larger sends.
        // It therefore becomes the usual delay.
        if (samples > 0 && (!competing || window == MIN_WINDOW)) {
            usualNanos += (delay - usualNanos) / (usualNanos == 0 ? 1 : USUAL_INTERVALS);
        }
        boolean suffers = competing && delay > SLOWDOWN * usualNanos + TOLERANCE_NANOS;
        window = suffers ? Math.max(MIN_WINDOW, window / 2) : Math.min(MAX_WINDOW, window + 1);
        totalNanos = 0;
        samples = 0;
    }
}
