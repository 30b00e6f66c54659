package io.raftqueue.internal.queue;

/**
 * What one tenant takes of its queue's heap and disk.
 *
 * @param heap estimated from the numbers of its messages and idempotency keys
 * @param disk the approximate log bytes of its messages, dead letters and error texts
 */
public record TenantUsage(long heap, long disk) {}
