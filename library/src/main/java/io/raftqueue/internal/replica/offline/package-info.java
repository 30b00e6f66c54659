/**
 * Operations on a data directory whose node does not run.
 *
 * <p>{@code StoppedReplica} reads what the replica would hold, through the core's {@code LogReplay}. {@code Recovery}
 * lets it go on alone after the loss of a majority, once {@code OldMembers} has asked who is left; it reports a
 * {@code DirectorySummary}. {@code BackupRestore} fills a directory from a backup, and {@code OwnFiles} deletes what a
 * node wrote.
 */
@NullMarked
package io.raftqueue.internal.replica.offline;

import org.jspecify.annotations.NullMarked;
