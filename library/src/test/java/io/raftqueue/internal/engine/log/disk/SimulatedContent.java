package io.raftqueue.internal.engine.log.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/**
 * The content of a file on a {@link SimulatedDisk}. Bytes between the end of an array and the file size are implicit
 * zeros, because files are preallocated. Arrays may be shared with a write or with the file before a restart, and are
 * copied on write.
 */
final class SimulatedContent {
    private static final byte[] EMPTY = new byte[0];
    private static final byte[] ZEROS = new byte[256 << 10];

    /** One write at {@code position}; {@code bytes} is null for zeros. */
    @SuppressWarnings("ArrayRecordComponent")
    private record PendingWrite(int position, byte[] bytes, int length) {
        int end() {
            return position + length;
        }

        /** Copies the part from {@code at} to {@code to}. Zeros are copied only within the array. */
        void copyTo(byte[] file, int at, int to) {
            if (bytes != null) {
                System.arraycopy(bytes, at, file, position + at, to - at);
            } else if (position + at < file.length) {
                Arrays.fill(file, position + at, Math.min(file.length, position + to), (byte) 0);
            }
        }

        /** Whether this write overwrites the entire array. */
        boolean covers(byte[] file) {
            return position == 0 && bytes != null && bytes.length >= file.length;
        }

        /** Returns the array length needed to hold this write. */
        int reach(int to) {
            return bytes == null ? 0 : position + to;
        }
    }

    /** Numbers, in order, the sectors and directory entries whose survival a power cut decides. */
    static final class Decisions {
        int next;
    }

    boolean linked = true;
    int size;
    private byte[] durable = EMPTY;
    private byte[] current = EMPTY;
    private boolean ownsDurable;
    private boolean ownsCurrent;
    private int durableSize;
    private final List<PendingWrite> unforced = new ArrayList<>();
    private Markers markers = new Markers();

    /** The bits that were flipped and not overwritten since, by position. */
    private final TreeMap<Integer, Integer> flips = new TreeMap<>();

    static SimulatedContent of(byte[] bytes, int size) {
        SimulatedContent content = new SimulatedContent();
        content.durable = bytes;
        content.current = bytes;
        content.size = size;
        content.durableSize = size;
        return content;
    }

    /** Returns the content that a killed process leaves behind, once the kernel has written it. */
    SimulatedContent afterWriteBack() {
        SimulatedContent after = of(bytes(), size);
        after.flips.putAll(flips);
        return after;
    }

    /** Flips bits in the page cache and on the medium, so that they outlast a power cut. Flipping them again restores them. */
    void flip(int at, int mask) {
        reach(at + 1);
        current[at] ^= (byte) mask;
        if (at < durableSize) {
            durable = Arrays.copyOf(durable, Math.max(durable.length, at + 1));
            ownsDurable = true;
            durable[at] ^= (byte) mask;
        }
        flips.merge(at, mask, (before, more) -> before.equals(more) ? null : before ^ more);
    }

    boolean isDamaged() {
        return !flips.isEmpty();
    }

    void undoFlips() {
        new TreeMap<>(flips).forEach(this::flip);
    }

    BitSet durableMarkers() {
        return markers.numbersIn(this::asWritten);
    }

    Map<Integer, Integer> durableMarkerPositions() {
        return markers.positionsIn(this::asWritten);
    }

    /** Returns the durable bytes without their damage, so that a flipped bit hides no marker. */
    private byte[] asWritten() {
        byte[] bytes = flips.isEmpty() ? durable : durable.clone();
        flips.headMap(bytes.length).forEach((at, mask) -> bytes[at] ^= mask.byteValue());
        return bytes;
    }

    /** Whether an fsync has to allocate space. */
    boolean hasGrown() {
        return size > durableSize;
    }

    private void reach(int end) {
        if (current.length < end) {
            current = Arrays.copyOf(current, Math.max(end, current.length * 2));
            ownsCurrent = true;
        } else if (!ownsCurrent) {
            current = current.clone();
            ownsCurrent = true;
        }
    }

    /** Writes {@code length} bytes of the source. */
    void write(ByteBuffer source, int position, int length) {
        write(new PendingWrite(position, take(source, length), length));
    }

    private void write(PendingWrite pending) {
        if (pending.covers(current)) {
            current = pending.bytes;
            ownsCurrent = false;
        } else if (pending.bytes != null || pending.position < current.length) {
            reach(pending.reach(pending.length));
            pending.copyTo(current, 0, pending.length);
        }
        unforced.add(pending);
        size = Math.max(size, pending.end());
    }

    void read(ByteBuffer target, int position, int length) {
        int stored = Math.max(0, Math.min(length, current.length - position));
        target.put(current, Math.min(position, current.length), stored);
        for (int zeros = length - stored; zeros > 0; ) {
            int chunk = Math.min(zeros, ZEROS.length);
            target.put(ZEROS, 0, chunk);
            zeros -= chunk;
        }
    }

    byte[] bytes() {
        return Arrays.copyOf(current, size);
    }

    void force() {
        for (PendingWrite pending : unforced) {
            markers.onChanged(pending.position, pending.end());
            if (!flips.isEmpty()) {
                flips.subMap(pending.position, pending.end()).clear();
            }
            if (pending.covers(durable)) {
                durable = pending.bytes;
                ownsDurable = false;
                continue;
            }
            int needed = pending.reach(pending.length);
            if (!ownsDurable || durable.length < needed) {
                int twice = durable.length < needed ? 2 * durable.length : durable.length;
                durable = Arrays.copyOf(durable, Math.max(needed, twice));
                ownsDurable = true;
            }
            pending.copyTo(durable, 0, pending.length);
        }
        unforced.clear();
        durableSize = size;
    }

    /** Simulates a failed fsync: Linux drops the unwritten pages, and the next fsync succeeds without them. */
    void dropUnsynced() {
        unforced.clear();
    }

    /** Returns the content after a power cut. */
    @SuppressWarnings("ReferenceEquality")
    SimulatedContent afterPowerCut(IntPredicate survives, Decisions decisions) {
        byte[] bytes = durable;
        ownsDurable = false;
        int end = durableSize;
        for (PendingWrite pending : unforced) {
            for (int at = 0; at < pending.length; ) {
                int to = Math.min(
                        pending.length, at + SimulatedDisk.SECTOR - (pending.position + at) % SimulatedDisk.SECTOR);
                if (survives.test(decisions.next++)) {
                    int needed = pending.reach(to);
                    bytes = bytes.length < needed
                            ? Arrays.copyOf(bytes, needed)
                            : bytes == durable ? bytes.clone() : bytes;
                    pending.copyTo(bytes, at, to);
                    end = Math.max(end, pending.position + to);
                }
                at = to;
            }
        }
        SimulatedContent after = of(bytes, end);
        after.flips.putAll(flips);
        after.markers = markers.copy();
        unforced.forEach(pending -> after.markers.onChanged(pending.position, pending.end()));
        return after;
    }

    /** Consumes the next bytes. Returns null if they are all zeros, which need no memory. */
    private static byte[] take(ByteBuffer source, int length) {
        int from = source.position();
        source.position(from + length);
        ByteBuffer written = source.duplicate().position(from).limit(from + length);
        boolean zeros = length > 0 && length <= ZEROS.length && written.get(from) == 0;
        if (zeros && written.mismatch(ByteBuffer.wrap(ZEROS, 0, length)) < 0) {
            return null;
        }
        byte[] bytes = new byte[length];
        written.get(bytes);
        return bytes;
    }
}
