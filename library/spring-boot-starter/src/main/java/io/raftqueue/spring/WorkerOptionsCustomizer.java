package io.raftqueue.spring;

import io.raftqueue.WorkerOptions;

/**
 * Sets the worker options that {@link QueueListener} has no attribute for, such as an executor or the prefetch. All
 * beans of this type are applied to each listener, in order.
 *
 * @since 0.3.0
 */
@FunctionalInterface
public interface WorkerOptionsCustomizer {
    /** Returns the options for a listener of this queue. */
    WorkerOptions customize(String queue, WorkerOptions options);
}
