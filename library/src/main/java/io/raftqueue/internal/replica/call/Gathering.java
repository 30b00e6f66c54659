package io.raftqueue.internal.replica.call;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long the next batch of a session waits for more commands. An entry costs each member an fsync and several messages;
 * one more command in it costs little. Times are nanoseconds. Owned by the raft thread.
 */
final class Gathering {
    private static final long LONGEST = TimeUnit.MILLISECONDS.toNanos(2);

    private long sentAt;
    private long answeredAt;

    /** For how long callers that were answered are expected back: as long as their answer took, so that none waits twice that. */
    private long patience;

    /** How many commands were open at the last answer. */
    private int crowd;

    /** Whether the newest batch followed the answer before it at once. */
    private boolean busy;

    void sent(long now) {
        sentAt = now;
        busy = expecting(now) > 0;
    }

    /** @param open the commands that wait or are in flight, with those that are answered now */
    void answered(int open, long batchSentAt, long now) {
        crowd = now == answeredAt ? Math.max(crowd, open) : open;
        answeredAt = now;
        patience = Math.min(LONGEST, now - batchSentAt);
    }

    /**
     * How long these commands wait for more; 0 to send them now. The first batch waits for half of the crowd, and the next ones
     * until they are as large as those in flight. So one half is on the disks while the other half comes back. Up to three callers
     * never wait for each other's return.
     */
    long nanos(int waiting, int batchesInFlight, int commandsInFlight, long now) {
        if (batchesInFlight == 0) {
            return waiting >= crowd / 2 ? 0 : expecting(now);
        }
        return waiting * batchesInFlight >= commandsInFlight ? 0 : Math.max(0, LONGEST - (now - sentAt));
    }

    /** For how long another batch is likely to follow; 0 if none is. */
    long busyNanos(long now) {
        return busy ? expecting(now) : 0;
    }

    private long expecting(long now) {
        return patience == 0 ? 0 : Math.max(0, patience - (now - answeredAt));
    }
}
