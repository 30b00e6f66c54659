package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.engine.consensus.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads entries from the tail cache, a small read cache or disk. Thread-safe. */
final class LogReader {
    private static final int STREAM_BUFFER = 256 << 10;

    /** The bytes of other entries that may lie between two that a sequential reader needs. */
    private static final int MAX_GAP = 16 << 10;

    private static final long READ_CACHE_BYTES = MemoryLimits.ofThisProcess().logReadCache();

    private final LogComponents parts;
    /** The number of adjacent entries that share a lock stripe, so that only one thread reads them from disk. */
    private static final int ENTRIES_PER_STRIPE = 256;

    private final List<Object> lockStripes =
            Stream.generate(Object::new).limit(16).toList();

    private final ReadAhead readAhead = new ReadAhead(MAX_GAP, READ_CACHE_BYTES);

    @GuardedBy("recent")
    private final Map<Long, Entry> recent = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("recent")
    private long recentBytes;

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
     * Applies a function to a large entry, and reads only the parts that it accesses. Returns null if the entry must be
     * read whole instead.
     */
    <T> @Nullable T readPartially(long index, Function<PartialRecord, T> reading) {
        return withSegment(index, segment -> {
            PartialRecord record = parts.records.large(segment, index, 1);
            if (record == null) {
                return null;
            }
            T result = record.tryRead(() -> reading.apply(record));
            if (result != null || record.length() <= READ_CACHE_BYTES) {
                return result;
            }
            synchronized (stripe(index)) { // another thread may be scanning it
                result = record.tryRead(() -> reading.apply(record));
                if (result != null) {
                    return result;
                }
                record.scan();
            }
            return record.tryRead(() -> reading.apply(record));
        });
    }

    private Object stripe(long index) {
        return lockStripes.get((int) (index / ENTRIES_PER_STRIPE % lockStripes.size()));
    }

    /**
     * Reads under a striped lock. Threads often request adjacent entries concurrently, and the first one reads them
     * all.
     */
    private @Nullable Entry readOnce(long index) {
        synchronized (stripe(index)) {
            Entry cached = inMemory(index);
            if (cached != null) {
                return cached;
            }
            long generation;
            synchronized (recent) {
                generation = cacheGeneration;
            }
            List<Entry> read = withSegment(index, segment -> readAhead(segment, index));
            if (read == null || read.isEmpty()) {
                return null;
            }
            addToCache(read, generation);
            return read.get(0);
        }
    }

    /** Reads the entry and, for a sequential reader of small entries, the following ones. */
    private List<Entry> readAhead(Segment segment, long index) throws IOException {
        SegmentCursor cursor = parts.records.before(segment, index, RecordFinder.POINT_BUFFER);
        List<Entry> read = read(segment, cursor, index, index, 0);
        if (read.isEmpty()) {
            return read;
        }
        Entry entry = read.get(0);
        if (entry.payload().length >= BlockChecksums.MIN_RECORD_BYTES) {
            BlockChecksums.ofEntry(parts.metadata, segment, cursor.recordStart(), entry)
                    .remember(entry.payload());
            return read;
        }
        int window = readAhead.begin(segment.sequence, cursor.recordStart());
        long end = cursor.recordStart() + cursor.recordBytes();
        if (window > 0) {
            long limit = Math.min(segment.end(), end + window);
            SegmentCursor ahead = new SegmentCursor(segment.file(), end, limit, parts.checksum, window);
            while (ahead.next() == SegmentCursor.ReadResult.RECORD
                    && ahead.entry().index() == index + read.size()) {
                read.add(ahead.entry());
                end += ahead.recordBytes();
            }
        }
        readAhead.end(segment.sequence, end, window);
        return read;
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
        List<Entry> read = withSegment(from, segment -> {
            long last = Math.min(to, segment.lastIndex());
            int buffer = last > from ? STREAM_BUFFER : RecordFinder.POINT_BUFFER;
            return read(segment, parts.records.before(segment, from, buffer), from, last, maxBytes);
        });
        return read == null ? List.of() : read;
    }

    private List<Entry> read(Segment segment, SegmentCursor cursor, long from, long last, long maxBytes)
            throws IOException {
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
    }

    private interface SegmentRead<T> {
        @Nullable
        T from(Segment segment) throws IOException;
    }

    /** Reads from the segment of this entry. Returns null if the entry is not stored. */
    private <T> @Nullable T withSegment(long index, SegmentRead<T> read) {
        Segment segment = parts.segments.containing(index);
        if (segment == null || !segment.acquire()) {
            return null;
        }
        try {
            return Rereads.onFailure(() -> Optional.ofNullable(read.from(segment)))
                    .orElse(null);
        } catch (IOException | CorruptLogException e) {
            if (segment.isClosed()) {
                return null; // an interrupt closed the file, and a deleted one cannot be opened again
            }
            throw parts.gate.failRead(segment.name, "reading entry " + index + " from " + segment.name, e);
        } finally {
            segment.release();
        }
    }

    private CorruptLogException corruption(Segment segment, SegmentCursor cursor, long index) {
        return new CorruptLogException(
                parts.disk,
                segment.name,
                cursor.recordStart(),
                "entry " + index + " should be there, but "
                        + (cursor.failureReason().isEmpty() ? "is not" : cursor.failureReason()));
    }
}
