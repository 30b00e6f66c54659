/**
 * Cluster membership: discovery, joins, removals and failure detection.
 *
 * <p>{@code Membership} is the entry point. Every message from another node arrives there; messages about the log and
 * the queues are passed on to the replica. Read in this order:
 *
 * <ul>
 * <li>{@code LocalNode}: this node's startup settings; {@code ClusterIdentity}: the cluster that its directory belongs
 *     to.
 * <li>{@code MessageFilter}: which senders are accepted; {@code Rejections}: explains to the others why they are
 *     ignored.
 * <li>{@code Discovery}: how a new node bootstraps or finds a cluster.
 * <li>{@code MembershipProblems}: warnings of a second cluster, and of too few voters.
 * <li>{@code MembershipRequests}: forwards joins and removals to the leader; {@code MembershipChanges}: how the leader
 *     carries them out, one server at a time; {@code CatchUp}: when a learner may vote.
 * <li>With the {@code voters} option, {@code VoterPolicy}: who should vote; {@code VoterChanges}: how the leader applies
 *     that; {@code Voters}: where this member stands; {@code VoterReports}: which members have the option, or are closing.
 * <li>{@code PeerHealth}: which members are up and have disk space; {@code Reachability}: which also respond, and may
 *     become leader.
 * <li>{@code MemberReports}: what this node states about itself; {@code MemberLevels}: which format level each member
 *     has; {@code FormatLevels}: which commands all members can read.
 * </ul>
 *
 * <p>Owned by the Raft thread. Invariants: a node is never in two clusters, and a configuration never changes by more
 * than one voter at a time. {@code MembershipScenariosTest} checks them step by step, and the node
 * simulation checks them with random schedules.
 */
@NullMarked
package io.raftqueue.internal.engine.membership;

import org.jspecify.annotations.NullMarked;
