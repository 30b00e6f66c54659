package io.raftqueue.internal.engine.consensus;

/**
 * An entry of the replicated log.
 *
 * @param internal true for consensus entries (no-op, configuration), false for state machine commands
 * @param time the cluster time in milliseconds at which the leader appended it; never decreases along the log
 */
@SuppressWarnings("ArrayRecordComponent")
public record Entry(long index, long term, boolean internal, long time, byte[] payload) {}
