/**
 * The jgroups-raft engine: subclasses of its {@code RAFT} and {@code ELECTION} protocols that close the defects listed
 * in library/docs/jgroups-raft.md. Comments call the superclass's behavior "the original".
 *
 * <p>Read {@code JGroupsRaft}, the entry point, then {@code HardenedElection}, {@code HardenedRaft} and
 * {@code HardenedFollower}. {@code WritableLog} is their {@code Log}, {@code QueueStateMachine} their
 * {@code StateMachine}, and {@code RaftLink} marshals their messages. {@code HardeningMutantsTest} removes each
 * hardening, and expects a test to fail.
 */
@NullMarked
package io.raftqueue.internal.jgroups.raft;

import org.jspecify.annotations.NullMarked;
