package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import java.util.Arrays;

/**
 * A sequence of bodies that the log stores under one uid, numbered in arrival order. The log deletes them in that
 * order, so this class remembers released bodies until all earlier ones are released too.
 */
final class BodyQueue {
    /** The approximate log overhead per body. */
    private static final int FRAME_BYTES = 64;

    /** The part of {@link #FRAME_BYTES} that is left for metadata. Most messages have less, and so need no record of it. */
    private static final int METADATA_IN_FRAME = 48;

    /** Bounds the work of {@link #deadBytesBelow}. */
    private static final int MAX_SUMMED_GAPS = 1_000;

    // The columns of a gap.
    private static final int FIRST = 0;
    private static final int COUNT = 1;
    private static final int BYTES = 2;

    private final long uid;

    /** The first body that the log must keep, or the next body to be added. */
    private long first;

    /** The runs of released bodies that follow a live one. */
    private final PackedTable gaps = PackedTable.withKey();

    /** The number of bodies in the gaps, and the bytes of their payloads and metadata. */
    private long dead;

    private long deadBytes;

    BodyQueue(long uid, long first) {
        this.uid = uid;
        this.first = first;
    }

    long uid() {
        return uid;
    }

    /** Returns the approximate bytes of the released bodies below {@code end}, given that at most so many are live. */
    long deadBytesBelow(long end, long live) {
        long bytes = 0;
        int summed = 0;
        for (Row gap = gaps.first(); gap != null && gap.get(FIRST) < end; gap = gap.next()) {
            if (summed++ == MAX_SUMMED_GAPS) {
                return Math.max(bytes, deadBytes() / dead * Math.min(dead, Math.max(0, end - first - live)));
            }
            bytes += estimatedLogBytes(gap.get(COUNT), gap.get(BYTES));
        }
        return bytes;
    }

    /** Returns the bytes of released bodies that the log cannot delete yet. */
    long deadBytes() {
        return estimatedLogBytes(dead, deadBytes);
    }

    /** Returns the approximate size in the log of bodies with these bytes of payloads and metadata. */
    static long estimatedLogBytes(long bodies, long bytes) {
        return FRAME_BYTES * bodies + bytes;
    }

    /** Returns the bytes of the headers, content type and key in the log, or 0 if the overhead of a body covers them. */
    static int metadataBytes(MessageBody body) {
        int bytes = MessageCodec.metadataSize(body);
        return bytes > METADATA_IN_FRAME ? bytes : 0;
    }

    private static long end(Row gap) {
        return gap.get(FIRST) + gap.get(COUNT);
    }

    /** Releases the bodies {@code body … body+count-1}. */
    void release(long body, long count, long bytes, ChangeRuns runs) {
        if (count == 0) {
            return;
        }
        long length = count;
        long size = bytes;
        Row after = gaps.find(body + count);
        if (after != null) {
            length += after.get(COUNT);
            size += after.get(BYTES);
            dead -= after.get(COUNT);
            deadBytes -= after.get(BYTES);
            gaps.remove(body + count);
        }
        if (body == first) {
            first += length;
            runs.removed(uid, body, length);
            return;
        }
        dead += length;
        deadBytes += size;
        Row before = gaps.floor(body - 1);
        if (before != null && end(before) == body) {
            gaps.put(before.get(FIRST), before.get(COUNT) + length, before.get(BYTES) + size);
        } else {
            gaps.put(body, length, size);
        }
    }

    /** Returns the numbers of up to {@code limit} of the oldest live bodies that precede a gap, in order. */
    long[] oldestPinning(int limit) {
        long[] bodies = new long[limit];
        int count = 0;
        long body = first;
        for (Row gap = gaps.first(); gap != null && count < limit; gap = gap.next()) {
            while (body < gap.get(FIRST) && count < limit) {
                bodies[count++] = body++;
            }
            body = end(gap);
        }
        return Arrays.copyOf(bodies, count);
    }

    long heapBytes() {
        return gaps.heapBytes();
    }

    /** @param next the number of the next body */
    void write(Image image, long next) {
        long start = first;
        image.out().putVarint(next - start);
        image.add(gaps, (frozen, out) -> {
            out.putVarint(frozen.size());
            long previous = start;
            for (Row gap = frozen.first(); gap != null; gap = gap.next()) {
                out.putVarint(gap.get(FIRST) - previous - 1);
                out.putVarint(gap.get(COUNT) - 1);
                out.putVarint(gap.get(BYTES));
                previous = end(gap);
            }
        });
    }

    static BodyQueue read(WireReader in, long uid, long next) {
        BodyQueue bodies = new BodyQueue(uid, next - in.getVarint(0, next - 1, "number of retained bodies"));
        int count = in.getCount(0, Integer.MAX_VALUE, 3, "number of gaps");
        long previous = bodies.first;
        for (int i = 0; i < count; i++) {
            long from = previous + 1 + in.getVarint(0, next - previous, "distance of a gap");
            long length = 1 + in.getVarint(0, Math.max(0, next - from), "length of a gap");
            if (from + length > next) {
                throw in.malformed("a gap beyond the last body");
            }
            long bytes = in.getVarint(0, Long.MAX_VALUE - bodies.deadBytes, "bytes of a gap");
            bodies.gaps.put(from, length, bytes);
            bodies.dead += length;
            bodies.deadBytes += bytes;
            previous = from + length;
        }
        return bodies;
    }
}
