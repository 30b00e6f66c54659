package io.raftqueue.internal.queue;

import java.util.Map;

/**
 * The heap bytes of a {@link QueueState} on this member.
 *
 * @param ofQueues the messages, groups, names and idempotency keys of all queues
 * @param shared what no single queue is responsible for, such as the records that make retries safe. It is bounded
 * @param byQueue the part of {@code ofQueues} for each queue that has enough to be listed
 * @param byTenant for those queues, the part of their largest tenants; the empty name stands for messages without one
 */
public record HeapUsage(
        long ofQueues, long shared, Map<String, Long> byQueue, Map<String, Map<String, Long>> byTenant) {
    public long total() {
        return ofQueues + shared;
    }
}
