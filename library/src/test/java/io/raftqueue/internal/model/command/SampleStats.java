package io.raftqueue.internal.model.command;

import io.raftqueue.internal.model.command.ReplicatedQueueStats.Deliveries;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.util.List;

/** The stats of a queue whose other counters are zero. */
public final class SampleStats {
    private SampleStats() {}

    public static ReplicatedQueueStats of(String name, long depth) {
        return of(name, depth, 0, 0, Deliveries.NONE, Settings.INITIAL);
    }

    public static ReplicatedQueueStats of(
            String name, long depth, long bytes, long refused, Deliveries deliveries, Settings settings) {
        return new ReplicatedQueueStats(
                name,
                1,
                depth,
                bytes,
                1,
                1,
                0,
                0,
                0,
                0,
                refused,
                deliveries,
                settings,
                QueueMetadata.NONE,
                List.of(),
                TopicStats.NONE,
                OutcomeStats.NONE);
    }
}
