package io.raftqueue.internal.settings;

import io.raftqueue.QueueSettings;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import java.util.Map;

/**
 * Everything that is configured for a queue: its settings, and what SQS clients set beyond them.
 *
 * @param fifo whether it is an SQS FIFO queue
 * @param labels SQS tags and attributes that do not affect the queue's behavior
 */
public record QueueDefinition(QueueSettings settings, boolean fifo, Map<String, String> labels) {
    /** A data directory from which definitions can be read. */
    public interface Source {
        /** Returns the definitions of all queues, sorted by name. */
        Map<String, QueueDefinition> definitions();
    }

    public static QueueDefinition of(QueueSettings settings) {
        return new QueueDefinition(settings, false, Map.of());
    }

    public static QueueDefinition of(ReplicatedQueueStats queue) {
        return new QueueDefinition(
                SettingValues.toPublic(queue.settings()),
                queue.settings().isFifo(),
                queue.metadata().labels());
    }
}
