package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A member's state machine, as its node sees it: a map from the name of each queue to its settings. Thread-safe. */
public interface QueueMap {

    /** The node's calls, by which an application reads and changes the map. They block, and fail like any other call. */
    interface Operations {
        /** Creates the queue or replaces all of its settings. Returns the previous ones, or null if it was created. */
        @Nullable
        Settings replace(String queue, Map<String, String> values, Duration timeout) throws InterruptedException;

        void delete(String queue, Duration timeout) throws InterruptedException;

        /** See {@link QueueBackend#readBarrier(long)}. */
        void readBarrier(Duration timeout) throws InterruptedException;

        void snapshot() throws InterruptedException;
    }

    /** Called once, while the node starts. */
    void bind(Operations node);

    /** Runs {@code action} on a thread of its own after a queue was created or deleted. Returns what stops that. */
    Runnable watchQueues(Runnable action);
}
