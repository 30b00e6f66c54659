/**
 * The life cycle of a call, from its admission to its response. This package knows its replica only as a {@code SessionHost}.
 * {@code backend.OpenCalls} tracks the deadlines.
 *
 * <ul>
 * <li>{@code ClientSession} packs commands into numbered batches, sends them to the leader, and resends them after a
 *     failover. {@code BatchLinger} decides when a batch is sent, and on a slow disk also {@code GroupCommitDelay}.
 * <li>{@code TrailingLeases} keeps the leases that follow sends at the end of that batch.
 * <li>{@code VersionGate} holds or rejects the next command if a member may be unable to read it.
 * <li>{@code DiskCapacityFallback} handles a batch that does not fit on the leader's disk.
 * <li>{@code LinearizableReads} serves reads, which need no log entry.
 * </ul>
 *
 * <p>Invariant: a call fails with "not applied" only when that is certain. {@code ClientSessionTest} checks this.
 */
@NullMarked
package io.raftqueue.internal.engine.replica.call;

import org.jspecify.annotations.NullMarked;
