package io.raftqueue.internal.node;

import io.raftqueue.internal.model.backend.LimitedWarnings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The rate limits of one queue handle's warnings, shared by its views. */
final class HandleWarnings {
    private static final Logger QUEUE_LOG = LoggerFactory.getLogger(ReplicatedQueue.class);
    private static final Logger LEASE_LOG = LoggerFactory.getLogger(Leases.class);

    final LimitedWarnings undecodable = new LimitedWarnings(1, QUEUE_LOG::warn);
    final LimitedWarnings expiredLeases = new LimitedWarnings(100, LEASE_LOG::warn);
    final LimitedWarnings refusedResults = new LimitedWarnings(100, LEASE_LOG::warn);
    final LimitedWarnings deadLetters = new LimitedWarnings(100, LEASE_LOG::warn);
}
