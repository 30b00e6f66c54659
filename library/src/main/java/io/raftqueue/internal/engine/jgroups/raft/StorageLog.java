package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.RaftStorage;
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
 * Adapts a node's log to the interface of jgroups-raft. (One class cannot implement both, because their
 * {@code votedFor()} return different types.) It refuses every change that a subclass does not implement.
 */
abstract class StorageLog implements Log {

    private final RaftStorage log;
    private final LongSupplier commitIndex;

    StorageLog(RaftStorage log, LongSupplier commitIndex) {
        this.log = log;
        this.commitIndex = commitIndex;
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
