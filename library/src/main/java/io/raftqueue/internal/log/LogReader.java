package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.heap.MemoryLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads entries from the tail cache, a small read cache or disk. Thread-safe. */
final class LogReader {
    private static final int POINT_BUFFER = 16 << 10;
    private static final int STREAM_BUFFER = 256 << 10;
    /** Bytes to read ahead, because the messages of a long backlog are mostly read in order. */
    private static final int READ_AHEAD = 256 << 10;

    private static final long READ_CACHE_BYTES = MemoryLimits.ofThisProcess().logReadCache();

    private final LogComponents parts;
    /** The number of adjacent entries that share a lock stripe, so that only one thread reads them from disk. */
    private static final int ENTRIES_PER_STRIPE = 256;

    private final List<Object> lockStripes =
            Stream.generate(Object::new).limit(16).toList();

    @GuardedBy("recent")
    private final Map<Long, Entry> recent = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("recent")
    private long recentBytes;

    @GuardedBy("recent")
    private long lastMissed;

    @GuardedBy("recent")
    private long cacheGeneration;

    LogReader(LogComponents parts) {
        this.parts = parts;
    }

    @Nullable
    Entry inMemory(long index) {
        Entry cached = parts.tail.get(index);
        if (cached == null) {
            synchronized (recent) {
                cached = recent.get(index);
            }
        }
        return cached;
    }

    @Nullable
    Entry entry(long index) {
        Entry cached = inMemory(index);
        return cached != null ? cached : readOnce(index);
    }

    /**
     * Reads under a striped lock. Threads often request adjacent entries concurrently, and the first one reads them
     * all.
     */
    private @Nullable Entry readOnce(long index) {
        synchronized (lockStripes.get((int) (index / ENTRIES_PER_STRIPE % lockStripes.size()))) {
            Entry cached = inMemory(index);
            return cached != null ? cached : readAhead(index);
        }
    }

    private @Nullable Entry readAhead(long index) {
        boolean sequential;
        long generation;
        synchronized (recent) {
            generation = cacheGeneration;
            sequential = index > lastMissed && index - lastMissed <= 4096;
            lastMissed = index;
        }
        List<Entry> read = read(index, sequential ? Long.MAX_VALUE : index, sequential ? READ_AHEAD : 0);
        if (read.isEmpty()) {
            return null;
        }
        addToCache(read, generation);
        return read.get(0);
    }

    private void addToCache(List<Entry> read, long generation) {
        synchronized (recent) {
            if (generation != cacheGeneration) {
                return; // the log was truncated since, and these entries may be gone
            }
            for (int i = read.size() - 1; i >= 0; i--) {
                Entry entry = read.get(i);
                if (recent.put(entry.index(), entry) == null) {
                    recentBytes += TailCache.cost(entry);
                }
            }
            lastMissed = read.get(read.size() - 1).index();
            var oldest = recent.entrySet().iterator();
            while (recentBytes > READ_CACHE_BYTES && recent.size() > 1 && oldest.hasNext()) {
                recentBytes -= TailCache.cost(oldest.next().getValue());
                oldest.remove();
            }
        }
    }

    void invalidateCache() {
        synchronized (recent) {
            cacheGeneration++;
            recent.clear();
            recentBytes = 0;
            lastMissed = 0;
        }
    }

    /**
     * Returns the first entry, if stored, and as many more as fit into {@code maxBytes}. Only for the appending thread.
     */
    List<Entry> entries(long from, long to, int maxBytes) {
        List<Entry> result = new ArrayList<>();
        long bytes = 0;
        for (long i = from; i <= to; ) {
            Entry cached = parts.tail.get(i);
            List<Entry> next = cached != null ? List.of(cached) : read(i, to, Math.max(1, maxBytes - bytes));
            if (next.isEmpty()) {
                return result;
            }
            for (Entry entry : next) {
                bytes += entry.payload().length;
                if (bytes > maxBytes && !result.isEmpty()) {
                    return result;
                }
                result.add(entry);
            }
            i += next.size();
        }
        return result;
    }

    /** Reads consecutive entries of one segment from disk, at least the first. Empty if that is not stored. */
    private List<Entry> read(long from, long to, long maxBytes) {
        Segment segment = parts.segments.containing(from);
        if (segment == null || !segment.acquire()) {
            return List.of();
        }
        try {
            long last = Math.min(to, segment.lastIndex());
            SegmentCursor cursor = find(segment, from, parts.checksum, last > from ? STREAM_BUFFER : POINT_BUFFER);
            List<Entry> result = new ArrayList<>();
            long bytes = 0;
            for (long i = from; i <= last && (result.isEmpty() || bytes < maxBytes); i++) {
                if (cursor.next() != SegmentCursor.ReadResult.RECORD
                        || cursor.entry().index() != i) {
                    if (!result.isEmpty() || parts.segments.containing(i) != segment) {
                        return result; // it may have been truncated concurrently; if not, reading it directly will fail
                    }
                    throw corruption(segment, cursor, i);
                }
                result.add(cursor.entry());
                bytes += cursor.recordBytes();
            }
            return result;
        } catch (IOException e) {
            if (segment.isClosed()) {
                return List.of(); // an interrupt closed the file, and a deleted one cannot be opened again
            }
            throw parts.gate.fail("reading entry " + from + " from " + segment.name, e);
        } finally {
            segment.release();
        }
    }

    private LogException corruption(Segment segment, SegmentCursor cursor, long index) {
        return parts.gate.fail(
                "reading entry " + index,
                new CorruptLogException(
                        parts.disk,
                        segment.name,
                        cursor.recordStart(),
                        "entry " + index + " should be there, but "
                                + (cursor.failureReason().isEmpty() ? "is not" : cursor.failureReason())));
    }

    static SegmentCursor find(Segment segment, long index, Checksum checksum) throws IOException {
        SegmentCursor cursor = find(segment, index, checksum, POINT_BUFFER);
        if (cursor.nextHeader() != SegmentCursor.ReadResult.RECORD
                || cursor.header().index() != index) {
            throw new IOException(segment.name + " has no entry " + index + " at " + cursor.recordStart());
        }
        return cursor;
    }

    /** Returns a cursor at the entry, found from the nearest indexed record before it. */
    static SegmentCursor find(Segment segment, long index, Checksum checksum, int bufferBytes) throws IOException {
        long first = segment.firstIndex();
        long point = segment.sparseIndex.floor((int) (index - first));
        SegmentCursor cursor =
                new SegmentCursor(segment.file(), point & 0xFFFFFFFFL, segment.capacity, checksum, bufferBytes);
        for (long i = first + (point >>> 32); i < index; i++) {
            if (cursor.nextHeader() != SegmentCursor.ReadResult.RECORD
                    || cursor.header().index() != i) {
                break; // reading the entry itself will report the corruption
            }
        }
        return cursor;
    }
}
