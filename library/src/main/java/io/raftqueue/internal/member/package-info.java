/**
 * The API of a member: what {@code internal.node} cannot offer without a local replica or its directory.
 *
 * <ul>
 *   <li>{@code MemberNode} starts the replica, and adds status, membership changes, backups and the service for clients.
 *   <li>{@code LeadershipTransfer} follows one transfer to its end.
 *   <li>{@code StoppedNode} reads, recovers and restores the directory of a member that is not running.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.member;

import org.jspecify.annotations.NullMarked;
