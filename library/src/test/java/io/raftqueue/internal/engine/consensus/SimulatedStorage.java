package io.raftqueue.internal.engine.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A log on a simulated disk that loses unsynced data in a power failure. The term, vote and snapshots are durable
 * immediately; appends and truncations only after {@link #sync}. A crash keeps the synced log, and possibly part of
 * what followed.
 */
class SimulatedStorage implements RaftStorage {
    /** A snapshot: its log position and the state at that position. */
    record Snapshot(SnapshotPoint point, SimulatedQueue state) {}

    private final List<Entry> log = new ArrayList<>();
    private final List<Entry> disk = new ArrayList<>();
    /** The index before the first entry of {@code log} and {@code disk}. */
    private long base;

    private long baseTerm;
    private long durable;
    private long cleanUpTo;
    private long term;
    private @Nullable UUID votedFor;
    private @Nullable Snapshot snapshot;
    boolean full;
    /** The largest payload that one append may have. */
    long freeBytes = Long.MAX_VALUE;

    @Nullable
    Snapshot snapshot() {
        return snapshot;
    }

    /** Makes all writes durable. Returns whether the durable index advanced. */
    boolean sync() {
        while (base + disk.size() > cleanUpTo) {
            disk.remove(disk.size() - 1);
        }
        for (long i = base + disk.size() + 1; i <= lastIndex(); i++) {
            disk.add(log.get((int) (i - base - 1)));
        }
        boolean advanced = durable < lastIndex();
        durable = lastIndex();
        cleanUpTo = durable;
        return advanced;
    }

    /** Simulates a power failure: unsynced data is lost, although part of it may survive by chance. */
    void crash(RandomGenerator random) {
        if (random.nextBoolean()) {
            log.clear();
            log.addAll(disk);
        } else {
            long keep = durable + random.nextLong(lastIndex() - durable + 1);
            log.subList((int) (keep - base), log.size()).clear();
        }
        disk.clear();
        disk.addAll(log);
        durable = lastIndex();
        cleanUpTo = durable;
    }

    /** Loses the vote, as FileBasedLog can because it never syncs the term and vote. */
    void forgetVote() {
        votedFor = null;
    }

    /** Publishes a local snapshot and compacts the log up to {@code dropTo}. */
    void publish(Snapshot s, long dropTo) {
        snapshot = s;
        dropTo(dropTo);
    }

    /**
     * Installs a leader's snapshot. The log is discarded, unless it contains the snapshot's last entry, in which case
     * the entries after it are kept.
     */
    void install(Snapshot s) {
        long index = s.point().index();
        snapshot = s;
        if (index <= lastIndex() && termAt(index) == s.point().term()) {
            sync();
            dropTo(index);
            return;
        }
        log.clear();
        disk.clear();
        base = index;
        baseTerm = s.point().term();
        durable = index;
        cleanUpTo = index;
    }

    private void dropTo(long index) {
        sync();
        long newBaseTerm = termAt(index);
        if (index > base) {
            int drop = (int) (index - base);
            log.subList(0, drop).clear();
            disk.subList(0, drop).clear();
            base = index;
            baseTerm = newBaseTerm;
        }
    }

    Entry entry(long index) {
        if (index <= base || index > lastIndex()) {
            throw new IllegalStateException("no entry " + index + " in " + firstIndex() + ".." + lastIndex());
        }
        return log.get((int) (index - base - 1));
    }

    @Override
    public long firstIndex() {
        return base + 1;
    }

    @Override
    public long lastIndex() {
        return base + log.size();
    }

    @Override
    public long durableIndex() {
        return durable;
    }

    long snapshotIndex() {
        return snapshot == null ? 0 : snapshot.point().index();
    }

    long snapshotTerm() {
        return snapshot == null ? 0 : snapshot.point().term();
    }

    @Override
    public long termAt(long index) {
        if (index == base) {
            return baseTerm;
        }
        if (index == snapshotIndex()) {
            return snapshotTerm();
        }
        return index < base || index > lastIndex() ? -1 : entry(index).term();
    }

    @Override
    public List<Entry> entries(long from, long to, int maxBytes) {
        if (from <= base || to > lastIndex() || from > to) {
            throw new IllegalArgumentException(from + ".." + to + " of " + firstIndex() + ".." + lastIndex());
        }
        List<Entry> result = new ArrayList<>();
        long bytes = 0;
        for (long i = from; i <= to; i++) {
            Entry e = entry(i);
            bytes += e.payload().length;
            if (!result.isEmpty() && bytes > maxBytes) {
                break;
            }
            result.add(e);
        }
        return result;
    }

    @Override
    public void append(List<Entry> entries) {
        for (Entry e : entries) {
            if (e.index() != lastIndex() + 1) {
                throw new IllegalStateException("entry " + e.index() + " after " + lastIndex());
            }
            log.add(e);
        }
    }

    @Override
    public boolean hasSpaceFor(long bytes) {
        return !full && bytes <= freeBytes;
    }

    @Override
    public void truncateFrom(long index) {
        if (index <= base) {
            throw new IllegalStateException("truncation at " + index + " below the first entry " + firstIndex());
        }
        while (lastIndex() >= index) {
            log.remove(log.size() - 1);
        }
        durable = Math.min(durable, index - 1);
        cleanUpTo = Math.min(cleanUpTo, index - 1);
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public @Nullable UUID votedFor() {
        return votedFor;
    }

    @Override
    public void saveTermAndVote(long newTerm, @Nullable UUID vote) {
        if (newTerm < term) {
            throw new IllegalStateException("term " + newTerm + " after " + term);
        }
        term = newTerm;
        votedFor = vote;
    }
}
