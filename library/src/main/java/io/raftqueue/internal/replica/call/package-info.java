/**
 * A call from its admission to its answer. This package knows its replica only as a {@code SessionHost}.
 *
 * <ul>
 *   <li>{@code HeapRoom}: whether the heap can take what a command adds.
 *   <li>{@code OpenCalls}: every caller that waits for an answer, until its deadline; {@code OpenCall}: one of them.
 *   <li>{@code ClientSession}: packs commands into numbered batches and sends them to the leader, again after a
 *       failover. {@code Gathering} decides when a batch leaves.
 *   <li>{@code VersionGate}: holds or refuses the next command if a member may not be able to read it.
 *   <li>{@code NoRoom}: what becomes of a batch that does not fit on the leader's disk.
 *   <li>{@code LinearizableReads}: reads, which need no log entry.
 * </ul>
 *
 * <p>Invariant: a caller is told "not applied" only when that is certain. {@code ClientSessionTest} and
 * {@code OpenCallsTest} check this.
 */
@NullMarked
package io.raftqueue.internal.replica.call;

import org.jspecify.annotations.NullMarked;
