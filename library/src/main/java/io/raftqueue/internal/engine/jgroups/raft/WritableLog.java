package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.RaftHost;
import io.raftqueue.internal.engine.consensus.RaftStorage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/** The {@code Log} that {@code RAFT} writes: the node's segment files, term and vote. Owned by the Raft thread. */
final class WritableLog extends StorageLog {

    /** Aborts an append, of which nothing was written. {@code Log} has no result for that. */
    static final class DiskFullException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        DiskFullException() {
            super(null, null, false, false);
        }
    }

    private final RaftHost host;
    private final RaftStorage storage;
    private List<Entry> loaded = List.of();

    WritableLog(RaftHost host) {
        super(host.storage(), host::commitIndex);
        this.host = host;
        this.storage = host.storage();
    }

    /** Sets the consecutive entries that {@code RAFT} is about to send or apply, which were read in one call. */
    void setLoaded(List<Entry> entries) {
        loaded = entries;
    }

    /** Of an entry that is not loaded, {@code RAFT} needs only the term, so its payload stays on disk. */
    @Override
    public @Nullable LogEntry get(long index) {
        long position = loaded.isEmpty() ? -1 : index - loaded.get(0).index();
        if (position >= 0 && position < loaded.size()) {
            return new StoredEntry(loaded.get((int) position));
        }
        long term = storage.termAt(index);
        return term <= 0 ? null : new LogEntry(term, null);
    }

    @Override
    public long append(long index, LogEntries entries) {
        List<Entry> stamped = new ArrayList<>(entries.size());
        for (LogEntry e : entries) {
            stamped.add(
                    e instanceof StoredEntry received
                            ? received.entry
                            : new Entry(
                                    index + stamped.size(), e.term(), e.internal(), host.clusterTime(), e.command()));
        }
        if (!storage.tryAppend(stamped)) {
            throw new DiskFullException();
        }
        return storage.lastIndex();
    }

    @Override
    public void deleteAllEntriesStartingFrom(long index) {
        host.truncateFrom(index);
    }

    /** The commit index is not stored, because after a crash it could be ahead of the log. */
    @Override
    public Log commitIndex(long index) {
        host.onCommitted(index);
        return this;
    }

    /** Stored by {@link #saveTermAndVote}. */
    @Override
    public Log currentTerm(long term) {
        return this;
    }

    /** Stored by {@link #saveTermAndVote}. */
    @Override
    public Log votedFor(@Nullable Address member) {
        return this;
    }

    /** Stores both with one atomic write and fsync, where {@code RAFT} would make up to three. */
    void saveTermAndVote(long term, @Nullable Address votedFor) {
        UUID vote = votedFor == null ? null : Addresses.incarnation(votedFor);
        if (term != storage.term() || !Objects.equals(vote, storage.votedFor())) {
            storage.saveTermAndVote(term, vote);
        }
    }

    @Override
    public boolean useFsync() {
        throw onlyForApplications();
    }

    @Override
    public ByteBuffer getSnapshot() {
        throw onlyForApplications();
    }

    @Override
    public long sizeInBytes() {
        throw onlyForApplications();
    }

    private static UnsupportedOperationException onlyForApplications() {
        return new UnsupportedOperationException("the node manages fsync and snapshots: ask RaftHandle.log()");
    }
}
