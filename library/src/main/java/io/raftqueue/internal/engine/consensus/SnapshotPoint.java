package io.raftqueue.internal.engine.consensus;

/**
 * Snapshot metadata: the last included entry, and the configuration at that entry (paper, section 7).
 *
 * @param time the cluster time of the entry at {@code index}
 */
public record SnapshotPoint(long index, long term, long time, Configuration configuration) {}
