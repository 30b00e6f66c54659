package io.raftqueue.internal.node;

import java.time.Duration;

/**
 * The limits on the calls of a member or a client.
 *
 * @param timeout of calls that have none of their own
 */
public record CallLimits(Duration timeout, int maxMessageBytes, int maxBatchBytes) {}
