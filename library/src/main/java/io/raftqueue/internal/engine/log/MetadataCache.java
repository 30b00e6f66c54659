package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds the parts of the log's indexes that are in use: blocks of {@link RunTable}s, the {@link SparseIndex} of sealed
 * files, and the numbers of {@link BlockChecksums}. Evicts what was least recently used. Thread-safe.
 *
 * <p>Each file has one number, called a cell, for every {@value #CELL_BYTES} bytes. A cell is 0 while it is unknown.
 * Addressing cells by file position avoids any overhead per record.
 */
final class MetadataCache {
    static final int CELL_BYTES = 4 << 10;
    private static final int CELLS_PER_PAGE = 256;

    /** Memory of an item without its numbers. */
    private static final int OVERHEAD = 112;

    private static final int PAGE_MEMORY = OVERHEAD + CELLS_PER_PAGE * Integer.BYTES;

    /** In place of a page number. */
    private static final long SPARSE_INDEX = -1;

    /** Java 17 keeps the class whose generated methods it linked last, which would pin a redeployed application. */
    private record Key(Object owner, long page) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key that && page == that.page && owner.equals(that.owner);
        }

        @Override
        public int hashCode() {
            return 8191 * owner.hashCode() + Long.hashCode(page);
        }
    }

    private final long maxBytes;

    @GuardedBy("this")
    private final Map<Key, Object> items = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this")
    private long bytes;

    /** The memory of the tables that hold all their blocks. It is part of {@link #bytes}, and is never evicted. */
    @GuardedBy("this")
    private final Map<RunTable, Long> pinned = new HashMap<>();

    @GuardedBy("this")
    private long pinnedBytes;

    MetadataCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized long bytes() {
        return bytes;
    }

    synchronized @Nullable SparseIndex index(Segment segment) {
        return (SparseIndex) items.get(new Key(segment.name, SPARSE_INDEX));
    }

    synchronized void putIndex(Segment segment, SparseIndex index) {
        put(segment, new Key(segment.name, SPARSE_INDEX), index);
    }

    synchronized RunTable.@Nullable Block block(RunTable table, int number) {
        return (RunTable.Block) items.get(new Key(table, number));
    }

    synchronized void putBlock(RunTable table, int number, RunTable.Block block) {
        put(new Key(table, number), block);
    }

    /** Whether a table of this size may hold its blocks. Such tables share a quarter of the cache. */
    synchronized boolean canPin(long tableBytes) {
        return pinnedBytes + OVERHEAD + tableBytes <= maxBytes / 4;
    }

    /** Counts the blocks that a table holds, until it is forgotten. */
    synchronized void pin(RunTable table, long tableBytes) {
        pinned.put(table, OVERHEAD + tableBytes);
        countPinned(OVERHEAD + tableBytes);
        evict();
    }

    @GuardedBy("this")
    private void countPinned(long change) {
        pinnedBytes += change;
        bytes += change;
    }

    synchronized int[] cells(Segment segment, long first, int count) {
        int[] cells = new int[count];
        for (int done = 0; done < count; ) {
            int at = (int) ((first + done) % CELLS_PER_PAGE);
            int length = Math.min(count - done, CELLS_PER_PAGE - at);
            if (items.get(new Key(segment.name, (first + done) / CELLS_PER_PAGE)) instanceof int[] page) {
                System.arraycopy(page, at, cells, done, length);
            }
            done += length;
        }
        return cells;
    }

    synchronized void putCells(Segment segment, long first, int[] cells) {
        for (int done = 0; done < cells.length; ) {
            int at = (int) ((first + done) % CELLS_PER_PAGE);
            int length = Math.min(cells.length - done, CELLS_PER_PAGE - at);
            Key key = new Key(segment.name, (first + done) / CELLS_PER_PAGE);
            int[] page = (int[]) items.get(key);
            if (page == null) {
                page = new int[CELLS_PER_PAGE];
                put(segment, key, page);
            }
            System.arraycopy(cells, done, page, at, length);
            done += length;
        }
    }

    /** Whether the cells for this many bytes of a file fit without an eviction. */
    synchronized boolean hasRoomFor(int fileBytes) {
        return bytes + (fileBytes / CELL_BYTES / CELLS_PER_PAGE + 2L) * PAGE_MEMORY <= maxBytes;
    }

    @GuardedBy("this")
    private void put(Segment segment, Key key, Object item) {
        segment.forgetOnDelete(this);
        put(key, item);
    }

    @GuardedBy("this")
    private void put(Key key, Object item) {
        bytes += memory(item) - memory(items.put(key, item));
        evict();
    }

    @GuardedBy("this")
    private void evict() {
        for (Iterator<Object> oldest = items.values().iterator(); bytes > maxBytes && items.size() > 1; ) {
            bytes -= memory(oldest.next());
            oldest.remove();
        }
    }

    /** Drops everything about a file of this size. */
    synchronized void forget(String file, long fileBytes) {
        for (long page = SPARSE_INDEX; page <= fileBytes / CELL_BYTES / CELLS_PER_PAGE; page++) {
            bytes -= memory(items.remove(new Key(file, page)));
        }
    }

    synchronized void forget(RunTable table, int blocks) {
        countPinned(-Objects.requireNonNullElse(pinned.remove(table), 0L));
        for (int block = 0; block < blocks; block++) {
            bytes -= memory(items.remove(new Key(table, block)));
        }
    }

    private static long memory(@Nullable Object item) {
        if (item instanceof RunTable.Block block) {
            return OVERHEAD + block.memoryBytes();
        }
        return item instanceof SparseIndex index ? OVERHEAD + index.memoryBytes() : item == null ? 0 : PAGE_MEMORY;
    }
}
