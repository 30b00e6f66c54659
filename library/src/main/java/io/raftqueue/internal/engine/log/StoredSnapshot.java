package io.raftqueue.internal.engine.log;

/**
 * A snapshot, with the data that the state needs at the start.
 *
 * @param index the last entry that it includes
 * @param term term of that entry
 * @param clusterTime cluster time of that entry
 * @param state the encoded state
 * @param configuration the encoded members at the index
 */
@SuppressWarnings("ArrayRecordComponent")
public record StoredSnapshot(long index, long term, long clusterTime, EncodedState state, byte[] configuration) {}
