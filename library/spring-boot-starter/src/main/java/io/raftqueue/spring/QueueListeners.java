package io.raftqueue.spring;

import io.raftqueue.Worker;
import java.util.List;

/**
 * Gives access to the workers that run the {@link QueueListener} methods, for example to pause or resize them.
 *
 * @since 0.3.0
 */
@FunctionalInterface
public interface QueueListeners {
    /** Returns the workers of a queue's listeners; empty before they have started and after they have stopped. */
    List<Worker> workers(String queue);
}
