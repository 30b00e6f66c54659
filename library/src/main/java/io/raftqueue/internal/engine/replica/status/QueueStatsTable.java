package io.raftqueue.internal.engine.replica.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The latest stats of every queue. One thread writes, and any thread may read. Periodic readers ask for what
 * {@linkplain #changesSince changed}, so that idle queues cost them nothing.
 */
public final class QueueStatsTable {
    /** A reader that has missed more deletions than this gets all queues instead. */
    static final int MAX_DELETIONS = 1_024;

    /**
     * What happened after a version of the table.
     *
     * @param version the argument for the next call
     * @param changed the queues that were created or changed
     * @param deleted the queues that no longer exist
     * @param complete whether {@code changed} has all queues. Any other is then deleted, although it is not listed
     */
    public record Changes(long version, List<ReplicatedQueueStats> changed, List<String> deleted, boolean complete) {}

    private static final class Row {
        volatile ReplicatedQueueStats stats;

        /** Its key in {@code byVersion}. Confined to the writer. */
        long version;

        Row(ReplicatedQueueStats stats) {
            this.stats = stats;
        }
    }

    private final Map<String, Row> byName = new ConcurrentHashMap<>();
    private final Map<String, Row> sorted = new ConcurrentSkipListMap<>();

    @GuardedBy("this")
    private final NavigableMap<Long, Row> byVersion = new TreeMap<>();

    @GuardedBy("this")
    private final NavigableMap<Long, String> deletions = new TreeMap<>();

    @GuardedBy("this")
    private long version = 1;

    /** All deletions after this version are known. */
    @GuardedBy("this")
    private long deletionsAfter = 1;

    /** The latest version that any reader has seen. A row above it needs no new one, so a busy queue takes no lock. */
    private volatile long readVersion;

    private volatile long depth;

    /** Stores the stats of a queue, and returns its previous ones. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
    public @Nullable ReplicatedQueueStats put(ReplicatedQueueStats stats) {
        Row row = byName.get(stats.name());
        ReplicatedQueueStats before = row == null ? null : row.stats;
        if (row == null) {
            row = new Row(stats);
            byName.put(stats.name(), row);
            sorted.put(stats.name(), row);
        }
        row.stats = stats; // before readVersion is read, so that a concurrent reader misses nothing
        depth += stats.depth() - (before == null ? 0 : before.depth());
        if (row.version <= readVersion) {
            markChanged(row);
        }
        return before;
    }

    private synchronized void markChanged(Row row) {
        byVersion.remove(row.version);
        row.version = ++version;
        byVersion.put(row.version, row);
    }

    public synchronized void remove(String queue) {
        Row row = byName.remove(queue);
        if (row != null) {
            sorted.remove(queue);
            byVersion.remove(row.version);
            depth -= row.stats.depth();
            deletions.put(++version, queue);
            if (deletions.size() > MAX_DELETIONS) {
                deletionsAfter = deletions.firstKey();
                deletions.remove(deletionsAfter);
            }
        }
    }

    public @Nullable ReplicatedQueueStats get(String queue) {
        Row row = byName.get(queue);
        return row == null ? null : row.stats;
    }

    /** Returns the stats of all queues, sorted by name. */
    public List<ReplicatedQueueStats> all() {
        return sorted.values().stream().map(row -> row.stats).toList();
    }

    public int size() {
        return byName.size();
    }

    /** Returns the number of ready messages in all queues. */
    public long depth() {
        return depth;
    }

    /**
     * Returns the queues that have changed.
     *
     * @param since the version of the previous result, or 0 for all queues
     */
    public synchronized Changes changesSince(long since) {
        readVersion = version;
        boolean complete = since < deletionsAfter;
        List<ReplicatedQueueStats> changed = new ArrayList<>();
        byVersion.tailMap(complete ? 0 : since, false).values().forEach(row -> changed.add(row.stats));
        List<String> deleted = complete
                ? List.of()
                : deletions.tailMap(since, false).values().stream()
                        .filter(queue -> !byName.containsKey(queue))
                        .distinct()
                        .toList();
        return new Changes(version, changed, deleted, complete);
    }
}
