package io.raftqueue.internal.engine.log;

import org.jspecify.annotations.Nullable;

/**
 * The creation time of a backup.
 *
 * @param millis wall-clock time in epoch milliseconds
 * @param clock the cluster's clocks at that time, or null if the node did not know them
 */
public record BackupOrigin(long millis, @Nullable ClockCheckpoint clock) {}
