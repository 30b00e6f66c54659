package io.raftqueue.internal.engine.consensus;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The configurations in the log, by index. The newest is in effect (thesis 4.1). If it is truncated, the previous one
 * takes effect again.
 */
final class Configurations {
    private final TreeMap<Long, Configuration> byIndex = new TreeMap<>();

    /** Cached, because every message needs it. */
    private @Nullable Configuration newest;

    private long newestIndex;

    void put(long index, Configuration configuration) {
        byIndex.put(index, configuration);
        updateNewest();
    }

    private void updateNewest() {
        Map.Entry<Long, Configuration> last = byIndex.lastEntry();
        newest = last == null ? null : last.getValue();
        newestIndex = last == null ? 0 : last.getKey();
    }

    @Nullable
    Configuration newest() {
        return newest;
    }

    long newestIndex() {
        return newestIndex;
    }

    /** Returns the configuration before the newest one, or null. */
    @Nullable
    Configuration beforeNewest() {
        return at(newestIndex - 1);
    }

    /** Returns the configuration in effect at the index, or null. */
    @Nullable
    Configuration at(long index) {
        Map.Entry<Long, Configuration> floor = byIndex.floorEntry(index);
        return floor == null ? null : floor.getValue();
    }

    /**
     * Removes the configurations from {@code index} on, after a log truncation. Returns whether the newest
     * configuration changed.
     */
    boolean truncateFrom(long index) {
        boolean changed = newestIndex() >= index;
        byIndex.tailMap(index, true).clear();
        updateNewest();
        return changed;
    }

    /** Discards the configurations that are not needed for {@code index} or later. */
    void compactBefore(long index) {
        Long floor = byIndex.floorKey(index);
        if (floor != null) {
            byIndex.headMap(floor, false).clear();
        }
    }

    void clear() {
        byIndex.clear();
        updateNewest();
    }
}
