package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.consensus.Entry;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A contiguous cache of the newest entries. Its size is bounded, but entries not yet written to a file are never
 * evicted.
 */
final class TailCache {
    /** Memory of an entry without its payload, in bytes. */
    static final int OVERHEAD = 80;

    private final long maxBytes;

    @GuardedBy("this")
    private @Nullable Entry[] ring = new Entry[64];

    @GuardedBy("this")
    private long first = 1;

    @GuardedBy("this")
    private long next = 1;

    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private long pinnedFrom = Long.MAX_VALUE;

    TailCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized void add(Entry entry) {
        if (entry.index() != next) {
            clear(entry.index());
        }
        if (next - first == ring.length) {
            grow();
        }
        ring[slot(next)] = entry;
        next++;
        bytes += cost(entry);
        evict();
    }

    /** Pins all entries from this index on, regardless of size; {@link Long#MAX_VALUE} pins none. */
    synchronized void pinFrom(long index) {
        pinnedFrom = index;
        evict();
    }

    @GuardedBy("this")
    private void evict() {
        while (bytes > maxBytes && first < Math.min(next, pinnedFrom)) {
            bytes -= cost(remove(first++));
        }
    }

    synchronized @Nullable Entry get(long index) {
        return index >= first && index < next ? ring[slot(index)] : null;
    }

    synchronized void truncateFrom(long index) {
        while (next > first && next > index) {
            bytes -= cost(remove(--next));
        }
        if (next > index) {
            clear(index);
        }
    }

    synchronized void clear(long nextIndex) {
        Arrays.fill(ring, null);
        first = nextIndex;
        next = nextIndex;
        bytes = 0;
    }

    @GuardedBy("this")
    private Entry remove(long index) {
        Entry entry = ring[slot(index)];
        ring[slot(index)] = null;
        return Objects.requireNonNull(entry, "the cache has no gap");
    }

    @GuardedBy("this")
    private void grow() {
        @Nullable Entry[] larger = new Entry[ring.length * 2];
        for (long i = first; i < next; i++) {
            larger[(int) (i & (larger.length - 1))] = ring[slot(i)];
        }
        ring = larger;
    }

    @GuardedBy("this")
    private int slot(long index) {
        return (int) (index & (ring.length - 1));
    }

    /** Memory of an entry, in bytes. */
    static long cost(Entry entry) {
        return OVERHEAD + (long) entry.payload().length;
    }
}
