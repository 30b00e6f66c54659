package io.raftqueue;

/**
 * Processes several messages at once for a {@link Worker}, for example in one database transaction. See
 * {@link RaftQueue#subscribe(WorkerOptions, int, java.time.Duration, BatchHandler)}.
 *
 * @param <T> the payload type
 */
@FunctionalInterface
public interface BatchHandler<T> {
    /**
     * Processes a batch. When this method returns, all deliveries that it did not settle are acknowledged atomically.
     * If it throws, or returns with the thread's interrupt flag set, each of them fails as if by
     * {@link Delivery#nack()}. The rules of {@link Handler#handle} for crashes, threads and shutdown apply to each
     * message. Large results are an exception to atomicity: see {@link Deliveries#ackAll}.
     *
     * <p>A message on its last delivery attempt is passed in a batch of its own, so that a poison message does not
     * cause the rest of its batch to be dead-lettered.
     *
     * @param messages at least one message, in queue order, and at most one per group. If the queue is
     *     {@linkplain RaftQueue#pipelined pipelined}, a group may have several, which must be processed in order
     */
    void handle(Deliveries<T> messages) throws Exception;
}
