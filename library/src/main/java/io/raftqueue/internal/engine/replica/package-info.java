/**
 * The core of one replica: the path of a command to the log, through the state machine, and back to its caller. It has
 * no thread, clock or socket of its own, so the simulation can run whole clusters in one thread.
 *
 * <p>{@code ClusterMember} is what the API needs of a replica besides a {@code QueueBackend}. The subpackages depend on
 * each other in one direction: {@code runtime} and {@code offline} use this package, which uses {@code call},
 * {@code capacity} and {@code status}. {@code ReplicaCore} and its parts are private to this package:
 *
 * <ul>
 * <li>{@code runtime} sees a {@code ReplicaFacade}, with its {@code BatchProcessor} and {@code PeerInbox}, and provides
 *     the {@code Environment}.
 * <li>{@code offline} sees {@code LogReplay}.
 * <li>{@code call} is served by {@code CoreSessionHost}, and {@code status} by {@code CoreStatusSource}.
 * </ul>
 *
 * <p>Only the facade and these two adapters know {@code ReplicaCore}. Every other part
 * receives what it uses in its constructor.
 *
 * <p>A command passes through these classes, in this order:
 *
 * <ul>
 * <li>{@code Admission} decides whether this member accepts it, in the steps that the package {@code capacity} lists.
 * <li>{@code call.ClientSession} sends it to the leader in a numbered batch.
 * <li>{@code ForwardedBatches}, on the leader, appends each batch once and in order.
 * <li>{@code LogSync} calls fsync on each member; {@code internal.engine.consensus} commits what a majority has on disk.
 * <li>{@code Applier} applies committed entries to the {@code QueueState}, which {@code CurrentState} holds.
 * <li>{@code AppliedResults} completes the session's calls.
 * </ul>
 *
 * <p>Supporting classes: {@code StallDetector} (samples the clocks), {@code ClusterWallClock} (the clock for delays and
 * TTLs), {@code LeaderMaintenance} (expires leases and delays), {@code OutcomeLimit} (the heap for outcomes),
 * {@code SnapshotSchedule}, {@code SnapshotTransfers},
 * {@code StateWatcher} (body locations and stats), {@code LeaderDiskSpace} and {@code DiskWatch}, {@code RestoreMarker}
 * (restored backups).
 *
 * <p>The Raft thread owns everything in {@code ReplicaCore}. Invariants: a call succeeds only after its command is
 * committed and applied, and time advances only in {@code ReplicaCore.sampleClocks}, which handles a stall first.
 * {@code NodeSimulationTest} checks clusters under all kinds of faults, and {@code StallAtEveryStepTest} under a stall
 * at each step of a batch.
 */
@NullMarked
package io.raftqueue.internal.engine.replica;

import org.jspecify.annotations.NullMarked;
