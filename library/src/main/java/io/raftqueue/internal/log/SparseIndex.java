package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The offsets of some records in a segment, one for every {@value #SPACING} bytes. Each takes 8 bytes of memory. One
 * thread adds records; any thread may search.
 */
final class SparseIndex {
    static final int SPACING = 8192;

    @GuardedBy("this")
    private int[] entry = new int[4];

    @GuardedBy("this")
    private int[] offset = new int[4];

    @GuardedBy("this")
    private int size;

    /** Adds a record, if it is far enough from the last one. {@code ordinal} counts from 0 within the segment. */
    synchronized void add(int ordinal, int at) {
        if (size > 0 && at - offset[size - 1] < SPACING) {
            return;
        }
        if (size == entry.length) {
            entry = Arrays.copyOf(entry, size * 2);
            offset = Arrays.copyOf(offset, size * 2);
        }
        entry[size] = ordinal;
        offset[size++] = at;
    }

    /** The nearest known record at or before {@code ordinal}: ordinal in the upper half, offset in the lower. */
    synchronized long floor(int ordinal) {
        int found = Arrays.binarySearch(entry, 0, size, ordinal);
        int i = found >= 0 ? found : -found - 2;
        return (long) entry[i] << 32 | offset[i];
    }

    synchronized void truncateFrom(int ordinal) {
        while (size > 0 && entry[size - 1] >= ordinal) {
            size--;
        }
    }

    synchronized void write(WireWriter out) {
        out.putVarint(size);
        for (int i = 0; i < size; i++) {
            out.putVarint(entry[i] - (i == 0 ? 0 : entry[i - 1])).putVarint(offset[i] - (i == 0 ? 0 : offset[i - 1]));
        }
    }

    /**
     * Reads the index. Returns false if it is invalid for a segment with this many entries that ends at {@code end}.
     */
    synchronized boolean read(ByteBuffer in, long entries, long end) {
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
        return size > 0 && entry[0] == 0 && offset[0] >= SegmentHeader.BYTES;
    }
}
