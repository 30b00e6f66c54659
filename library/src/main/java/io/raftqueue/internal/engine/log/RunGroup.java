package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;

/**
 * Equal runs at equal distances: {@code repeat} times {@code count} messages with consecutive ids, in slots from
 * {@code slot} on, of entries that are {@code distance} apart. A distance of 0 means that all share one body, such as
 * the text of one nack.
 *
 * <pre>
 * varint count*8 + (slot given) + 2*(repeated) + 4*(ids left out before it)
 * varint entries since the last run of the group before
 * [varint slot] [varint repetitions, varint entries from one to the next] [varint ids left out]
 * </pre>
 */
final class RunGroup {
    long firstId;
    int count;
    long entry;
    int slot;
    long repeat;
    long distance;

    long nextId() {
        return firstId + count * repeat;
    }

    long lastEntry() {
        return entry + distance * (repeat - 1);
    }

    boolean contains(long id) {
        return id >= firstId && id < nextId();
    }

    RunList.Location locate(long id) {
        long k = id - firstId;
        return new RunList.Location(entry + k / count * distance, slot + (int) (k % count));
    }

    /** Visits the runs of ids in {@code fromId <= id < toId}; runs at the ends are shortened. */
    void forEach(long fromId, long toId, RunList.Visitor visitor) {
        for (long k = fromId <= firstId ? 0 : (fromId - firstId) / count;
                k < repeat && firstId + k * count < toId;
                k++) {
            long first = firstId + k * count;
            int skip = (int) Math.max(0, fromId - first);
            int length = (int) Math.min(count, toId - first) - skip;
            if (length > 0) {
                visitor.run(first + skip, length, entry + k * distance, slot + skip);
            }
        }
    }

    /**
     * Whether this group can follow one that ended at the given id and entry: ids and entries must grow and stay in
     * their range.
     */
    boolean isValid(long idBefore, long entryBefore) {
        return count > 0
                && repeat > 0
                && slot >= 0
                && firstId >= idBefore
                && entry >= entryBefore
                && distance >= 0
                && (repeat == 1
                        ? count <= Long.MAX_VALUE - firstId
                        : repeat <= (Long.MAX_VALUE - firstId) / count
                                && distance <= (Long.MAX_VALUE - entry) / (repeat - 1));
    }

    void copyFrom(RunGroup other) {
        firstId = other.firstId;
        count = other.count;
        entry = other.entry;
        slot = other.slot;
        repeat = other.repeat;
        distance = other.distance;
    }

    /** Writes this group, relative to the end of the one before it. */
    void write(WireWriter out, long idBefore, long entryBefore) {
        long gap = firstId - idBefore;
        out.putVarint((long) count << 3 | (slot != 0 ? 1 : 0) | (repeat > 1 ? 2 : 0) | (gap != 0 ? 4 : 0));
        out.putVarint(entry - entryBefore);
        if (slot != 0) {
            out.putVarint(slot);
        }
        if (repeat > 1) {
            out.putVarint(repeat).putVarint(distance);
        }
        if (gap != 0) {
            out.putVarint(gap);
        }
    }

    void read(ByteBuffer in, long idBefore, long entryBefore) {
        long head = RunList.varint(in);
        count = (int) Math.min(Integer.MAX_VALUE, head >>> 3);
        entry = entryBefore + RunList.varint(in);
        slot = (head & 1) != 0 ? (int) RunList.varint(in) : 0;
        repeat = (head & 2) != 0 ? RunList.varint(in) : 1;
        distance = (head & 2) != 0 ? RunList.varint(in) : 0;
        firstId = idBefore + ((head & 4) != 0 ? RunList.varint(in) : 0);
    }
}
