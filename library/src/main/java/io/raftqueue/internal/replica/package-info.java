/**
 * One replica: the raft thread, and how a command gets from its caller to the log, through the state, and back.
 *
 * <p>{@code Replica}, a {@code QueueBackend} and a {@code ClusterMember}, is what the API sees;
 * {@code RunningReplica} implements it on {@code ReplicaStack}, which opens
 * the directory, the log, the threads and the connections. {@code ReplicaCore} is the replica itself, without any of
 * these, so that the simulation can run whole clusters of it in one thread. A command passes through these classes, in
 * this order:
 *
 * <ul>
 *   <li>{@code Admission}: whether this member accepts a call now.
 *   <li>{@code OpenCalls}: every caller that waits for an answer, until its deadline; {@code OpenCall}: one of them.
 *   <li>{@code ClientSession}: packs commands into numbered batches and sends them to the leader, again after a
 *       failover.
 *   <li>{@code VersionGate}: holds or refuses the next command if a member may not be able to read it.
 *   <li>{@code ForwardedBatches}: on the leader, appends each batch once and in order.
 *   <li>{@code LogSync}: calls fsync, on each member; {@code internal.consensus} commits what a majority has on disk.
 *   <li>{@code Applier}: applies committed entries to the {@code QueueState} and answers the session's callers.
 * </ul>
 *
 * <p>Beside them: {@code LinearizableReads} (reads, which need no entry), {@code SnapshotSchedule},
 * {@code SnapshotTransfers}, {@code StateWatcher} (where the bodies are), {@code DueDeliveries} (ends leases and
 * delays in time), {@code LeaderDiskSpace} and {@code DiskWatch}, {@code RestoredMark} (backups that were put back).
 * {@code HeapRoom}: whether the heap has room for more. {@code ClusterEventLog}, {@code MemberClocks},
 * {@code FullQueues} and {@code DeadLetterNews} write what operators read in the log.
 *
 * <p>{@code StoppedReplica} reads what a stopped replica would have; {@code Recovery} lets it go on alone, after
 * {@code OldMembers} has asked who is left.
 *
 * <p>The raft thread ({@code RaftThread}), or whoever stands in for it, owns everything in {@code ReplicaCore}; other threads read {@code OpenCalls}
 * and {@code PublishedStatus}. Invariants: only what is committed and applied is answered, and a caller is told "not
 * applied" only when that is certain. {@code ClientSessionTest} and {@code OpenCallsTest} check this for one caller,
 * {@code NodeSimulationTest} for clusters under faults of every kind.
 */
@NullMarked
package io.raftqueue.internal.replica;

import org.jspecify.annotations.NullMarked;
