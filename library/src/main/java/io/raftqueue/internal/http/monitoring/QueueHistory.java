package io.raftqueue.internal.http.monitoring;

import io.raftqueue.QueueStats;
import java.util.ArrayList;
import java.util.List;

/** A ring buffer with the last 15 minutes of one queue's stats, in 3 KB. */
final class QueueHistory {
    static final int INTERVAL_SECONDS = 10;
    private static final int CAPACITY = 15 * 60 / INTERVAL_SECONDS;
    private static final int FIELDS = 4;

    private final long[] values = new long[FIELDS * CAPACITY];
    private int sampleCount;

    void add(long at, QueueStats queue) {
        int offset = FIELDS * (sampleCount++ % CAPACITY);
        values[offset] = at;
        values[offset + 1] = queue.sent();
        values[offset + 2] = queue.acked() + queue.taken();
        values[offset + 3] = queue.depth();
    }

    /** Returns the samples, oldest first. */
    List<StatsHistory.Sample> samples() {
        var samples = new ArrayList<StatsHistory.Sample>();
        for (int i = Math.max(0, sampleCount - CAPACITY); i < sampleCount; i++) {
            int offset = FIELDS * (i % CAPACITY);
            samples.add(new StatsHistory.Sample(
                    values[offset], values[offset + 1], values[offset + 2], values[offset + 3], 0, 0));
        }
        return samples;
    }
}
