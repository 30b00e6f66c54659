package io.raftqueue.internal.engine.replica.call;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long a session's next batch waits for more commands. An entry costs each member an fsync and several
 * messages, while one more command in it costs little. Times are in nanoseconds. Owned by the Raft thread.
 */
final class BatchLinger {
    private static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Fewer commands than this gain less from sharing entries than they lose by waiting. A delivery takes up to four. */
    private static final int MIN_CONCURRENCY = 12;

    /** Splitting the callers into smaller halves gains less than the second entry costs. */
    private static final int MIN_HALF = 32;

    private long sentAt;
    private long respondedAt;

    /**
     * How long to wait for completed callers to submit again: as long as their response took, or twice that for many,
     * whose requests queue up on their way here.
     */
    private long resubmitWindow;

    /** The number of outstanding commands at the last response. */
    private int concurrency;

    /** Whether the latest batch immediately followed the previous response. */
    private boolean busy;

    void onSent(long now) {
        sentAt = now;
        busy = remainingWindow(now) > 0;
    }

    /**
     * @param outstanding the commands that are queued or in flight, including those completing now
     */
    void onResponse(int outstanding, long batchSentAt, long now) {
        concurrency = now == respondedAt ? Math.max(concurrency, outstanding) : outstanding;
        respondedAt = now;
        resubmitWindow = Math.min(MAX_LINGER_NANOS, (concurrency < MIN_CONCURRENCY ? 1 : 2) * (now - batchSentAt));
    }

    /**
     * Returns how long these commands wait for more; 0 to send them now. A few callers never wait for each other.
     */
    long nanos(int waiting, int batchesInFlight, int commandsInFlight, long now) {
        if (Math.max(concurrency, waiting + commandsInFlight) < MIN_CONCURRENCY
                || waiting >= targetSize(batchesInFlight, commandsInFlight)) {
            return 0;
        }
        return batchesInFlight == 0 ? remainingWindow(now) : Math.max(0, MAX_LINGER_NANOS - (now - sentAt));
    }

    /**
     * Returns the number of commands that a batch waits for. The first waits for half of the observed concurrency, and
     * later ones until they are as large as those in flight. So one half is being written while the other half
     * resubmits. A smaller group shares one batch.
     */
    int targetSize(int batchesInFlight, int commandsInFlight) {
        return batchesInFlight == 0
                ? Math.max(concurrency / 2, Math.min(concurrency, MIN_HALF))
                : (commandsInFlight + batchesInFlight - 1) / batchesInFlight;
    }

    /** Returns the time within which another batch is expected, or 0 if none is. */
    long busyNanos(long now) {
        return busy ? remainingWindow(now) : 0;
    }

    /**
     * Returns how long the Raft thread may sleep if no further batch comes, or 0 if none is expected. It is the same
     * before and after a response, so the thread that delivers one need not wake the Raft thread to move its timer.
     */
    long checkNanos(boolean inFlight, long now) {
        return busy && (inFlight || remainingWindow(now) > 0) ? MAX_LINGER_NANOS : 0;
    }

    private long remainingWindow(long now) {
        return resubmitWindow == 0 ? 0 : Math.max(0, resubmitWindow - (now - respondedAt));
    }
}
