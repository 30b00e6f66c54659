/**
 * Operations on the data directory of a stopped node.
 *
 * <p>{@code StoppedReplica} reads the replica's state through the core's {@code LogReplay}. {@code Recovery} lets it
 * continue alone after the loss of a majority, once {@code MemberProbe} has checked which members remain; it reports a
 * {@code DirectorySummary}. {@code BackupRestore} fills a directory from a backup, and {@code DataFiles} deletes a
 * node's files.
 */
@NullMarked
package io.raftqueue.internal.engine.replica.offline;

import org.jspecify.annotations.NullMarked;
