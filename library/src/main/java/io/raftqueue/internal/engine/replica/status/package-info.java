/**
 * What a node reports about itself: status, readiness, metrics and log lines for operators. This package knows its
 * replica only as a {@code StatusSource}.
 *
 * <p>The Raft thread publishes a {@code ReplicaView} through {@code PublishedStatus}, which adds {@code Readiness},
 * {@code NodeMetrics} and {@code StateHashes}. {@code ClusterEventLog}, {@code ClockSkewMonitor},
 * {@code FullQueueMonitor}, {@code DropMonitor} and {@code DeadLetterMonitor} log changes.
 *
 * <p>Invariant: reading the status never waits for the Raft thread, so a stalled node can still report its stall.
 */
@NullMarked
package io.raftqueue.internal.engine.replica.status;

import org.jspecify.annotations.NullMarked;
