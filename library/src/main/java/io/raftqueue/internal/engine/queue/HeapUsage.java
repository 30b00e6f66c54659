package io.raftqueue.internal.engine.queue;

/**
 * The heap bytes of a {@link QueueState} on this member, without its outcomes.
 *
 * @param ofQueues the messages, groups, names and idempotency keys of all queues
 * @param shared what no single queue is responsible for, such as the records that make retries safe. It is bounded
 * @param queues the number of queues
 */
public record HeapUsage(long ofQueues, long shared, int queues) {
    /** What a queue takes whatever its content: its part of the state, and its stats, history, handle and MBean. */
    public static final int QUEUE_BYTES = 4_500;

    public long fixed() {
        return (long) QUEUE_BYTES * queues;
    }

    public long total() {
        return ofQueues + shared + fixed();
    }
}
