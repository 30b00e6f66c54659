/**
 * Runs a replica on real threads, disks and sockets. This package knows the core only as a {@code ReplicaFacade}, and
 * the simulation replaces all of it.
 *
 * <p>{@code Replica} is what a node uses, and {@code RunningReplica} implements it. {@code ReplicaStack} opens and closes
 * the directory, the log, the executors and the JGroups channel. {@code RaftThread} runs the core in batches, and
 * {@code ReplicaNetwork} carries its messages. {@code HandleBatch} checks what arrives through the jgroups-raft API.
 *
 * <p>Invariant: batches never overlap, and after a failure no further batch runs.
 */
@NullMarked
package io.raftqueue.internal.engine.replica.runtime;

import org.jspecify.annotations.NullMarked;
