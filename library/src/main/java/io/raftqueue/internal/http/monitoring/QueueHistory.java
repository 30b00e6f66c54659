package io.raftqueue.internal.http.monitoring;

import io.raftqueue.QueueStats;
import java.util.ArrayList;
import java.util.List;

/** A ring buffer with the last 15 minutes of one queue's stats, in 3 KB. */
final class QueueHistory {
    static final int SECONDS_BETWEEN = 10;
    private static final int LOOKS = 15 * 60 / SECONDS_BETWEEN;
    private static final int NUMBERS = 4;

    private final long[] seen = new long[NUMBERS * LOOKS];
    private int looks;

    void add(long at, QueueStats queue) {
        int place = NUMBERS * (looks++ % LOOKS);
        seen[place] = at;
        seen[place + 1] = queue.sent();
        seen[place + 2] = queue.acked() + queue.taken();
        seen[place + 3] = queue.depth();
    }

    /** Returns the samples, oldest first. */
    List<StatsHistory.Sample> samples() {
        var samples = new ArrayList<StatsHistory.Sample>();
        for (int look = Math.max(0, looks - LOOKS); look < looks; look++) {
            int place = NUMBERS * (look % LOOKS);
            samples.add(new StatsHistory.Sample(seen[place], seen[place + 1], seen[place + 2], seen[place + 3], 0, 0));
        }
        return samples;
    }
}
