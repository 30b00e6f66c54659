package io.raftqueue.internal.engine.packed;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A leaf: adjacent rows in frame-of-reference encoding. Each column has a base and a width of 0 to 8 bytes, just enough
 * for its values in this page. A constant column takes no bytes. In any other, the code 0 stands for the value 0, so that
 * an absent time does not widen a column of times; other codes are added to the base.
 *
 * <p>All rows have the same length, so they are searched and changed in place. Only a value that does not fit repacks the
 * page.
 */
final class Page extends Node {
    static final int MAX_ROWS = 128;

    /** So that the offset of a column fits in a byte. */
    static final int MAX_COLUMNS = 31;

    /** How many rows the array grows by. */
    private static final int SPARE_ROWS = 8;

    /** This object, the headers of its arrays, and padding. */
    private static final int OVERHEAD_BYTES = 144;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final boolean hasSubkey;

    // Replaced but never changed, so copies of a page share them.
    private long[] bases;

    /** Where each column starts in a row, followed by the row's length. */
    private byte[] offsets;

    private int rowBytes;

    /** Followed by 8 spare bytes, so that any code can be accessed as a long. */
    private byte[] data;

    /** Creates a page with one row. */
    Page(Object owner, boolean hasSubkey, long[] row) {
        super(owner);
        this.hasSubkey = hasSubkey;
        bases = row.clone();
        offsets = new byte[row.length + 1];
        data = new byte[Long.BYTES];
        size = 1;
    }

    /** Copies the rows of a page from this one on. */
    private Page(Object owner, Page source, int from) {
        super(owner);
        hasSubkey = source.hasSubkey;
        bases = source.bases;
        offsets = source.offsets;
        rowBytes = source.rowBytes;
        data = Arrays.copyOfRange(source.data, from * rowBytes, source.data.length);
        size = source.size - from;
    }

    @Override
    Page copy(Object newOwner) {
        return new Page(newOwner, this, 0);
    }

    @Override
    int capacity() {
        return MAX_ROWS;
    }

    @Override
    long heapBytes() {
        return OVERHEAD_BYTES + 9L * bases.length + data.length;
    }

    @Override
    long firstKey(int column) {
        return column == 0 || hasSubkey ? get(0, column) : 0;
    }

    long get(int row, int column) {
        int width = width(offsets, column);
        if (width == 0) {
            return bases[column];
        }
        return read(row * rowBytes + (offsets[column] & 0xFF), mask(width), bases[column]);
    }

    private long read(int position, long mask, long base) {
        long code = (long) LONGS.get(data, position) & mask;
        return code == 0 ? 0 : base + code;
    }

    /** Every change is followed by this or {@link #firstMatch}, so both decode the column's format only once. */
    long summarize(Summary summary) {
        long previous = get(0, summary.column);
        long result = summary.of(previous);
        int width = width(offsets, summary.column);
        long mask = mask(width);
        long base = bases[summary.column];
        int end = width == 0 ? 0 : size * rowBytes;
        for (int position = offsets[summary.column] & 0xFF; position < end; position += rowBytes) {
            long value = read(position, mask, base);
            if (value != previous) {
                result = summary.combine(result, summary.of(value));
                previous = value;
            }
        }
        return result;
    }

    /** Returns the position of the first match from this one on, or the size. The page's summary must match. */
    int firstMatch(Summary summary, long wanted, int from) {
        int width = width(offsets, summary.column);
        if (width == 0) {
            return from;
        }
        long mask = mask(width);
        long base = bases[summary.column];
        int offset = offsets[summary.column] & 0xFF;
        long previous = 0;
        for (int at = from; at < size; at++) {
            long value = read(at * rowBytes + offset, mask, base);
            if ((at == from || value != previous) && summary.matches(summary.of(value), wanted)) {
                return at;
            }
            previous = value;
        }
        return size;
    }

    private static int width(byte[] offsets, int column) {
        return (offsets[column + 1] - offsets[column]) & 0xFF;
    }

    private static long mask(int width) {
        return -1L >>> (Long.SIZE - Byte.SIZE * width);
    }

    /** Returns the position of the row with this key, or the complement of its insertion point. */
    int search(long key, long subkey) {
        int low = 0;
        int high = size - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = Long.compare(get(middle, 0), key);
            if (order == 0 && hasSubkey) {
                order = Long.compare(get(middle, 1), subkey);
            }
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return ~low;
    }

    void replace(int at, long[] row) {
        if (!fits(row)) {
            repack(row);
        }
        write(at, row);
    }

    /** Inserts a row. The page must not be full. */
    void insert(int at, long[] row) {
        if (!fits(row)) {
            repack(row);
        } else if (data.length < (size + 1) * rowBytes + Long.BYTES) {
            data = Arrays.copyOf(data, length(rowBytes));
        }
        System.arraycopy(data, at * rowBytes, data, (at + 1) * rowBytes, (size - at) * rowBytes);
        size++;
        write(at, row);
    }

    void remove(int at) {
        size--;
        System.arraycopy(data, (at + 1) * rowBytes, data, at * rowBytes, (size - at) * rowBytes);
        if (data.length > 3 * length(rowBytes) / 2) {
            data = Arrays.copyOf(data, length(rowBytes));
        }
    }

    /** Removes the upper half of the rows, and returns it. */
    Page split() {
        Page upper = new Page(owner, this, size / 2);
        size /= 2;
        upper.repack(null);
        repack(null);
        return upper;
    }

    void append(Page next) {
        long[] row = new long[bases.length];
        for (int at = 0; at < next.size; at++) {
            for (int column = 0; column < row.length; column++) {
                row[column] = next.get(at, column);
            }
            insert(size, row);
        }
    }

    private int length(int bytesPerRow) {
        return Math.min(MAX_ROWS, size + SPARE_ROWS) * bytesPerRow + Long.BYTES;
    }

    private boolean fits(long[] row) {
        for (int column = 0; column < row.length; column++) {
            int width = width(offsets, column);
            long code = row[column] - bases[column];
            if (width == 0 ? code != 0 : row[column] != 0 && (code == 0 || (code & ~mask(width)) != 0)) {
                return false;
            }
        }
        return true;
    }

    private void write(int at, long[] row) {
        for (int column = 0; column < row.length; column++) {
            int width = width(offsets, column);
            if (width > 0) {
                write(data, at * rowBytes + (offsets[column] & 0xFF), width, bases[column], row[column]);
            }
        }
    }

    private static void write(byte[] to, int position, int width, long base, long value) {
        long others = (long) LONGS.get(to, position) & ~mask(width);
        LONGS.set(to, position, others | (value == 0 ? 0 : value - base));
    }

    /** Encodes the rows again in the narrowest columns that also fit the coming row, if there is one. */
    private void repack(long @Nullable [] coming) {
        long[] newBases = new long[bases.length];
        byte[] newOffsets = new byte[offsets.length];
        for (int column = 0; column < bases.length; column++) {
            int width = chooseFrame(column, coming == null ? get(0, column) : coming[column], newBases);
            newOffsets[column + 1] = (byte) (newOffsets[column] + width);
        }
        int newRowBytes = newOffsets[bases.length] & 0xFF;
        byte[] newData = new byte[length(newRowBytes)];
        for (int column = 0; column < bases.length; column++) {
            int width = width(newOffsets, column);
            for (int at = 0; at < size && width > 0; at++) {
                int position = at * newRowBytes + (newOffsets[column] & 0xFF);
                write(newData, position, width, newBases[column], get(at, column));
            }
        }
        bases = newBases;
        offsets = newOffsets;
        rowBytes = newRowBytes;
        data = newData;
    }

    /** Sets the base for a column's values and one more, and returns its width. */
    private int chooseFrame(int column, long coming, long[] newBases) {
        boolean constant = true;
        long min = coming == 0 ? Long.MAX_VALUE : coming;
        long max = coming == 0 ? Long.MIN_VALUE : coming;
        for (int at = width(offsets, column) == 0 ? 0 : size - 1; at >= 0; at--) {
            long value = get(at, column);
            constant &= value == coming;
            if (value != 0) {
                min = Math.min(min, value);
                max = Math.max(max, value);
            }
        }
        if (constant) {
            newBases[column] = coming;
            return 0;
        }
        long span = max - min; // unsigned
        int width = 1;
        while (width < Long.BYTES && Long.compareUnsigned(span, mask(width)) >= 0) {
            width++;
        }
        // Most values ascend, so most of the unused codes lie above them.
        newBases[column] = width == Long.BYTES ? 0 : min - 1 - (mask(width) - 1 - span) / 4;
        return width;
    }
}
