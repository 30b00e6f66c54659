package io.raftqueue;

/**
 * A background consumer that leases messages and passes them to a {@link Handler} until it is closed. See
 * {@link RaftQueue#subscribe}.
 */
public interface Worker extends AutoCloseable {
    /** Returns the number of messages, or batches, that are being processed. Prefetched ones do not count. */
    int running();

    /**
     * Stops leasing until {@link #resume()}, and releases prefetched messages without counting their delivery. No
     * handler starts after this method returns; running handlers continue, and {@link #running()} counts them. Other
     * workers are not affected. To pause the queue for all consumers, use {@link QueueSettings#paused()}.
     */
    default void pause() {
        throw new UnsupportedOperationException("this worker cannot be paused");
    }

    /** Resumes after {@link #pause()}. Does nothing if the worker is not paused, or is closed. */
    default void resume() {
        throw new UnsupportedOperationException("this worker cannot be paused");
    }

    /** Returns whether this worker is paused. */
    default boolean isPaused() {
        return false;
    }

    /**
     * Changes the maximum number of concurrent handlers. If it is reduced, running handlers continue, and the next one
     * starts when fewer than {@code concurrency} remain. A custom executor must have enough threads.
     *
     * @param concurrency 1 to 1,000
     * @throws IllegalArgumentException if it is out of range
     */
    default void resize(int concurrency) {
        throw new UnsupportedOperationException("this worker cannot be resized");
    }

    /** Returns the maximum number of concurrent handlers. */
    default int concurrency() {
        throw new UnsupportedOperationException("concurrency");
    }

    /**
     * Blocks until this worker is closed and its handlers have finished. Call this from a {@code main} method that has
     * no other work, because the library's threads do not keep the JVM alive. If the JVM shuts down in the meantime
     * (SIGTERM, Ctrl-C, {@code System.exit}), the whole node is first closed gracefully, and running handlers get up to
     * {@link WorkerOptions#drain()} to finish.
     *
     * @throws NodeFailedException if the node stopped after a fatal error
     */
    default void join() throws InterruptedException {
        throw new UnsupportedOperationException("this worker cannot be waited for");
    }

    /**
     * Shuts the worker down gracefully: stops leasing, releases prefetched messages, and waits up to
     * {@link WorkerOptions#drain()} for running handlers. The remaining handlers are then interrupted, and their
     * {@link Delivery#progress(Object) progress} throws. If such a handler ends within two more seconds, the messages that it
     * has not acknowledged explicitly are released, so that this delivery is not counted. Their leases expire instead if it
     * runs on or had exceeded {@link WorkerOptions#maxRun()}, or if the queue's {@code maxDeliveries} is 1. Idempotent.
     */
    @Override
    void close();
}
