package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.Map;
import java.util.TreeMap;

/**
 * A sequence of bodies that the log stores under one uid, numbered in arrival order. The log deletes them in that
 * order, so this class remembers released bodies until all earlier ones are released too.
 */
final class BodyQueue {
    /** The approximate log overhead per body. */
    private static final int FRAME_BYTES = 64;

    /** A run of released bodies that follows a live one. */
    private record Gap(long count, long bytes) {}

    private final long uid;

    /** The first body that the log must keep, or the next body to be added. */
    private long first;

    private final TreeMap<Long, Gap> gaps = new TreeMap<>();

    /** The number of bodies in the gaps, and their payload bytes. */
    private long dead;

    private long deadBytes;

    BodyQueue(long uid, long first) {
        this.uid = uid;
        this.first = first;
    }

    long uid() {
        return uid;
    }

    /** Returns the bytes of released bodies that the log cannot delete yet. */
    long deadBytes() {
        return estimatedLogBytes(dead, deadBytes);
    }

    /** Returns the approximate size of these bodies in the log. */
    static long estimatedLogBytes(long bodies, long payloadBytes) {
        return FRAME_BYTES * bodies + payloadBytes;
    }

    /** Releases the bodies {@code body … body+count-1}. */
    void release(long body, long count, long bytes, ChangeRuns runs) {
        if (count == 0) {
            return;
        }
        if (body == first && gaps.isEmpty()) {
            first += count;
            runs.removed(uid, body, count);
            return;
        }
        addGap(body, count, bytes);
        Map.Entry<Long, Gap> next = gaps.firstEntry();
        if (next.getKey() == first) {
            gaps.remove(first);
            dead -= next.getValue().count();
            deadBytes -= next.getValue().bytes();
            runs.removed(uid, first, next.getValue().count());
            first += next.getValue().count();
        }
    }

    private void addGap(long body, long count, long bytes) {
        long from = body;
        long mergedCount = count;
        long mergedBytes = bytes;
        dead += count;
        deadBytes += bytes;
        Map.Entry<Long, Gap> before = gaps.lowerEntry(body);
        if (before != null && before.getKey() + before.getValue().count() == body) {
            from = before.getKey();
            mergedCount += before.getValue().count();
            mergedBytes += before.getValue().bytes();
        }
        Gap after = gaps.remove(body + count);
        if (after != null) {
            mergedCount += after.count();
            mergedBytes += after.bytes();
        }
        gaps.put(from, new Gap(mergedCount, mergedBytes));
    }

    int gapCount() {
        return gaps.size();
    }

    /** @param next the number of the next body */
    void write(WireWriter out, long next) {
        out.putVarint(next - first);
        out.putVarint(gaps.size());
        long previous = first;
        for (Map.Entry<Long, Gap> gap : gaps.entrySet()) {
            out.putVarint(gap.getKey() - previous - 1);
            out.putVarint(gap.getValue().count() - 1);
            out.putVarint(gap.getValue().bytes());
            previous = gap.getKey() + gap.getValue().count();
        }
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
            bodies.gaps.put(from, new Gap(length, bytes));
            bodies.dead += length;
            bodies.deadBytes += bytes;
            previous = from + length;
        }
        return bodies;
    }
}
