package io.raftqueue.internal.jgroups;

import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.log.EncodedState;
import io.raftqueue.internal.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link SegmentedLog} to the interface of jgroups-raft, for {@code RaftHandle.log()}. (One class cannot
 * implement both, because their {@code votedFor()} return different types.) Read-only: the consensus module writes that
 * log, and would not notice a change made here.
 */
final class EngineLog implements Log {
    private final SegmentedLog log;
    private final LongSupplier commitIndex;

    EngineLog(SegmentedLog log, LongSupplier commitIndex) {
        this.log = log;
        this.commitIndex = commitIndex;
    }

    @Override
    public boolean useFsync() {
        return log.options().fsync();
    }

    @Override
    public long currentTerm() {
        return log.term();
    }

    @Override
    public @Nullable Address votedFor() {
        UUID vote = log.votedFor();
        return vote == null
                ? null
                : new org.jgroups.util.UUID(vote.getMostSignificantBits(), vote.getLeastSignificantBits());
    }

    @Override
    public long commitIndex() {
        return commitIndex.getAsLong();
    }

    /** 0 if nothing was ever appended, as jgroups-raft expects. */
    @Override
    public long firstAppended() {
        return log.lastIndex() == 0 ? 0 : Math.min(log.firstIndex(), log.lastIndex());
    }

    @Override
    public long lastAppended() {
        return log.lastIndex();
    }

    @Override
    public @Nullable ByteBuffer getSnapshot() {
        return log.readSnapshotState(EncodedState::toBuffer);
    }

    /** A copy, because the log keeps its newest entries in memory, and sends them from there. */
    @Override
    public @Nullable LogEntry get(long index) {
        Entry entry = index <= 0 ? null : log.entry(index);
        return entry == null
                ? null
                : new LogEntry(entry.term(), entry.payload().clone(), 0, entry.payload().length, entry.internal());
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> function, long startIndex, long endIndex) {
        long last = Math.min(endIndex, log.lastIndex());
        for (long i = Math.max(startIndex, log.firstIndex()); i <= last; i++) {
            LogEntry entry = get(i);
            if (entry != null) {
                function.accept(entry, i);
            }
        }
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> function) {
        forEach(function, log.firstIndex(), log.lastIndex());
    }

    @Override
    public long sizeInBytes() {
        return log.sizeInBytes();
    }

    @Override
    public void init(String logName, @Nullable Map<String, String> args) {
        throw readOnly();
    }

    @Override
    public Log useFsync(boolean fsync) {
        throw readOnly();
    }

    @Override
    public Log currentTerm(long newTerm) {
        throw readOnly();
    }

    @Override
    public Log votedFor(@Nullable Address member) {
        throw readOnly();
    }

    @Override
    public Log commitIndex(long newIndex) {
        throw readOnly();
    }

    @Override
    public void setSnapshot(ByteBuffer snapshot) {
        throw readOnly();
    }

    @Override
    public long append(long index, LogEntries entries) {
        throw readOnly();
    }

    @Override
    public void truncate(long indexExclusive) {
        throw readOnly();
    }

    @Override
    public void reinitializeTo(long index, LogEntry entry) {
        throw readOnly();
    }

    @Override
    public void deleteAllEntriesStartingFrom(long startIndex) {
        throw readOnly();
    }

    @Override
    public void delete() {
        throw readOnly();
    }

    @Override
    public void close() {
        throw readOnly();
    }

    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException(
                "the log of a node can only be read: RaftHandle.setAsync appends to it, and RaftNode.close closes it");
    }
}
