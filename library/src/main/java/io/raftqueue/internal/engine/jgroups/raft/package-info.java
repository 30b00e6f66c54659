/**
 * The Raft engine: subclasses of jgroups-raft's {@code RAFT} and {@code ELECTION} protocols that close the defects listed
 * in .github/UPSTREAM-DEFECTS.md. Comments call the superclass's behavior "the original".
 *
 * <p>Read {@code JGroupsRaft}, the entry point, then {@code HardenedElection}, {@code HardenedRaft} and
 * {@code HardenedFollower}. {@code WritableLog} is their {@code Log}, {@code ReplicatedQueues} their
 * {@code StateMachine}, and {@code RaftLink} marshals their messages. {@code NodeRaft}, {@code ReadOnlyLog} and
 * {@code AppliedState} are what applications see through a {@code RaftHandle}.
 *
 * <p>{@code HardeningMutantsTest} removes each hardening, and expects a test to fail.
 */
@NullMarked
package io.raftqueue.internal.engine.jgroups.raft;

import org.jspecify.annotations.NullMarked;
