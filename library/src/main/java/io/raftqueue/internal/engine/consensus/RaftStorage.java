package io.raftqueue.internal.engine.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Persistent storage for the Raft log, term and vote. Called only on the thread that owns the consensus module. Any
 * exception is fatal: the node stops before it sends anything that depends on the lost write.
 */
public interface RaftStorage {
    /** Returns the index of the first entry, or lastIndex()+1 if the log is empty. */
    long firstIndex();

    /**
     * Returns the index of the last entry, which may not be durable yet, or the snapshot's index if the log is empty.
     */
    long lastIndex();

    /** Returns the index of the last entry known to be on disk. Never exceeds lastIndex(); truncateFrom lowers it. */
    long durableIndex();

    /**
     * Returns the term of an entry: the snapshot's term at the snapshot's index, 0 at index 0, and -1 if there is no
     * such entry.
     */
    long termAt(long index);

    /**
     * Returns the entries {@code from} to {@code to}, inclusive: at least one, then as many as fit in {@code maxBytes}
     * of payload.
     */
    List<Entry> entries(long from, long to, int maxBytes);

    /** Like {@link #entries}, but returns none if they are committed and damaged. A follower then gets a snapshot instead. */
    default List<Entry> entriesIfIntact(long from, long to, int maxBytes) {
        return entries(from, to, maxBytes);
    }

    /**
     * Returns the internal entries between {@code from} and {@code to}, inclusive. Implementations may override this to
     * avoid reading the others.
     */
    default List<Entry> internalEntries(long from, long to) {
        List<Entry> internal = new ArrayList<>();
        long next = from;
        while (next <= to) {
            for (Entry e : entries(next, to, 1 << 20)) {
                next = e.index() + 1;
                if (e.internal()) {
                    internal.add(e);
                }
            }
        }
        return internal;
    }

    /** Appends consecutive entries after lastIndex(). They are durable once durableIndex() covers them. */
    void append(List<Entry> entries);

    /**
     * Whether {@code bytes} more payload can be appended. A full disk is not a failure: until space is freed, a leader
     * rejects proposals and a follower does not respond to appends.
     */
    default boolean hasSpaceFor(long bytes) {
        return true;
    }

    /**
     * Appends if there is disk space. {@link #hasSpaceFor} is no guarantee, because other processes write to the same
     * disk.
     *
     * @return false if the disk was full and nothing was written
     */
    default boolean tryAppend(List<Entry> entries) {
        append(entries);
        return true;
    }

    /** Removes the entries from {@code index} on. */
    void truncateFrom(long index);

    long term();

    @Nullable
    UUID votedFor();

    /** Durably stores the term and vote before returning. The term never decreases. */
    void saveTermAndVote(long term, @Nullable UUID votedFor);
}
