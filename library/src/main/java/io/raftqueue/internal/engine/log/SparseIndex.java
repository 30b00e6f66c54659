package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of some records in a segment, one for every {@value #SPACING} bytes. Each takes 8 bytes of memory. One
 * thread adds records; any thread may search. Once the segment's summary is durable, a large index is unloaded, and
 * {@link RecordFinder} reads it from there on demand.
 */
final class SparseIndex {
    static final int SPACING = 8192;

    /** An index of up to this many points takes about as much memory as its {@link Segment}, and is never unloaded. */
    private static final int RESIDENT_POINTS = 32;

    /** The position of the encoded index in the segment's summary, and the checksum of those bytes. */
    record Stored(int offset, int length, int checksum) {
        static Stored of(byte[] summary, int from, int to) {
            return new Stored(from, to - from, Checksum.UNSALTED.of(summary, from, to - from));
        }

        /** Returns null if the bytes have changed. */
        @Nullable
        SparseIndex decode(byte[] bytes, Segment segment) {
            SparseIndex index = new SparseIndex();
            long entries = segment.lastIndex() - segment.firstIndex() + 1;
            return Checksum.UNSALTED.of(bytes, 0, bytes.length) == checksum
                            && index.read(ByteBuffer.wrap(bytes), entries, segment.end())
                    ? index
                    : null;
        }
    }

    @GuardedBy("this")
    private int[] entry = new int[4];

    @GuardedBy("this")
    private int[] offset = new int[4];

    @GuardedBy("this")
    private int size;

    @GuardedBy("this")
    private @Nullable Stored stored;

    @GuardedBy("this")
    private boolean unloaded;

    /** Adds a record, if it is far enough from the last one. {@code ordinal} counts from 0 within the segment. */
    synchronized void add(int ordinal, int at) {
        if (size > 0 && at - offset[size - 1] < SPACING) {
            return;
        }
        if (size == entry.length) {
            resize(size * 2);
        }
        entry[size] = ordinal;
        offset[size++] = at;
    }

    /** The nearest known record at or before {@code ordinal}: ordinal in the upper half, offset in the lower. */
    synchronized long floor(int ordinal) {
        int i = pointAtOrBefore(ordinal);
        return (long) entry[i] << 32 | offset[i];
    }

    /** Returns the bytes between the known records around {@code ordinal}, in a segment that ends at {@code end}. */
    synchronized long extent(int ordinal, long end) {
        int i = pointAtOrBefore(ordinal);
        return (i + 1 < size ? offset[i + 1] : end) - offset[i];
    }

    @GuardedBy("this")
    private int pointAtOrBefore(int ordinal) {
        int found = Arrays.binarySearch(entry, 0, size, ordinal);
        return found >= 0 ? found : -found - 2;
    }

    synchronized long memoryBytes() {
        return 2L * Integer.BYTES * entry.length;
    }

    /** Frees all but the first point, so that a concurrent search still finds its record. */
    synchronized void unload() {
        if (size > RESIDENT_POINTS && stored != null) {
            unloaded = true;
            size = 1;
            resize(1);
        }
    }

    /** Returns where the points are stored, or null if they are in memory. */
    synchronized @Nullable Stored unloaded() {
        return unloaded ? stored : null;
    }

    @GuardedBy("this")
    private void resize(int points) {
        entry = Arrays.copyOf(entry, points);
        offset = Arrays.copyOf(offset, points);
    }

    synchronized void truncateFrom(int ordinal) {
        while (size > 0 && entry[size - 1] >= ordinal) {
            size--;
        }
    }

    synchronized void write(WireWriter out) {
        int start = out.size();
        out.putVarint(size);
        for (int i = 0; i < size; i++) {
            out.putVarint(entry[i] - (i == 0 ? 0 : entry[i - 1])).putVarint(offset[i] - (i == 0 ? 0 : offset[i - 1]));
        }
        stored = Stored.of(out.backing(), start, out.size());
    }

    /**
     * Reads the index. Returns false if it is invalid for a segment with this many entries that ends at {@code end}.
     */
    synchronized boolean read(ByteBuffer in, long entries, long end) {
        int start = in.position();
        long count = RunList.varint(in);
        long ordinal = 0;
        long at = 0;
        for (long i = 0; i < count; i++) {
            long ordinalDelta = RunList.varint(in);
            long offsetDelta = RunList.varint(in);
            if (ordinalDelta < 0
                    || ordinalDelta >= entries - ordinal
                    || offsetDelta < 0
                    || offsetDelta >= end - at
                    || (i > 0 && ordinalDelta == 0)) {
                return false;
            }
            ordinal += ordinalDelta;
            at += offsetDelta;
            add((int) ordinal, (int) at);
        }
        resize(Math.max(1, size));
        stored = Stored.of(in.array(), in.arrayOffset() + start, in.arrayOffset() + in.position());
        return size > 0 && entry[0] == 0 && offset[0] >= SegmentHeader.BYTES;
    }
}
