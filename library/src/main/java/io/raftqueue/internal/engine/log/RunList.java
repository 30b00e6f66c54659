package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The locations of the messages of one queue, as runs: {@code count} consecutive ids in consecutive slots of one entry.
 * Equal runs at equal distances form a group, and groups are packed into chunks of bytes. So a run takes two to four
 * bytes, and much less in regular traffic. Ids and entries only grow. Not thread-safe.
 */
final class RunList {
    private static final int GROUPS_PER_CHUNK = 128;
    private static final int CHUNK_OVERHEAD = 64;

    /** Receives one run. */
    interface Visitor {
        void run(long firstId, int count, long entry, int slot);
    }

    /** The location of one message. */
    record Location(long entry, int slot) {}

    private static final class Chunk {
        final long idBefore;
        final long entryBefore;
        byte[] groups = new byte[0];

        Chunk(long idBefore, long entryBefore) {
            this.idBefore = idBefore;
            this.entryBefore = entryBefore;
        }
    }

    private Chunk[] chunks = new Chunk[4];
    private int chunkCount;
    private @Nullable WireWriter packing;
    private int packed;
    private long fullChunkBytes;
    private final RunGroup open = new RunGroup();
    private long packedNextId;
    private long packedLastEntry;

    static long varint(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte b = in.get();
            value |= (b & 0x7FL) << shift;
            if (b >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a varint is longer than ten bytes");
    }

    boolean isEmpty() {
        return open.repeat == 0;
    }

    /** Returns the id after the last one. */
    long nextId() {
        return open.nextId();
    }

    void add(long firstId, int count, long entry, int slot) {
        if (count <= 0 || firstId < open.nextId() || entry < open.lastEntry()) { // both are 0 in an empty list
            throw new IllegalArgumentException("messages " + firstId + " (" + count + ") of entry " + entry
                    + " cannot follow message " + (open.nextId() - 1) + " of entry " + open.lastEntry());
        }
        if (open.repeat > 0 && firstId == open.nextId() && slot == open.slot && count == open.count) {
            long distance = entry - open.lastEntry();
            if (open.repeat == 1 || distance == open.distance) {
                open.distance = distance;
                open.repeat++;
                return;
            }
        }
        if (open.repeat == 1 && firstId == open.nextId() && entry == open.entry && slot == open.slot + open.count) {
            open.count += count;
            return;
        }
        pack();
        open.firstId = firstId;
        open.count = count;
        open.entry = entry;
        open.slot = slot;
        open.repeat = 1;
        open.distance = 0;
    }

    private void pack() {
        if (open.repeat == 0) {
            return;
        }
        WireWriter out = packing;
        if (out == null) {
            out = new WireWriter(chunkCount == 0 ? 16 : GROUPS_PER_CHUNK * 3); // most queues have few runs
            packing = out;
            packed = 0;
            if (chunkCount == chunks.length) {
                chunks = Arrays.copyOf(chunks, chunkCount * 2);
            }
            chunks[chunkCount++] = new Chunk(packedNextId, packedLastEntry);
        }
        open.write(out, packedNextId, packedLastEntry);
        packedNextId = open.nextId();
        packedLastEntry = open.lastEntry();
        if (++packed == GROUPS_PER_CHUNK) {
            chunks[chunkCount - 1].groups = out.toByteArray();
            fullChunkBytes += CHUNK_OVERHEAD + out.size();
            packing = null;
        }
    }

    private ByteBuffer groupsOf(int chunk) {
        WireWriter out = packing;
        return out != null && chunk == chunkCount - 1
                ? ByteBuffer.wrap(out.backing(), 0, out.size())
                : ByteBuffer.wrap(chunks[chunk].groups);
    }

    /** Receives groups in order until it returns false. */
    private interface GroupVisitor {
        boolean visit(RunGroup group);
    }

    private void walk(int firstChunk, GroupVisitor visitor) {
        RunGroup group = new RunGroup();
        for (int c = firstChunk; c < chunkCount; c++) {
            ByteBuffer in = groupsOf(c);
            long id = chunks[c].idBefore;
            long entry = chunks[c].entryBefore;
            while (in.hasRemaining()) {
                group.read(in, id, entry);
                id = group.nextId();
                entry = group.lastEntry();
                if (!visitor.visit(group)) {
                    return;
                }
            }
        }
        if (open.repeat > 0) {
            group.copyFrom(open);
            visitor.visit(group);
        }
    }

    private int chunkForId(long id) {
        return lastChunk(chunk -> chunk.idBefore <= id);
    }

    private int chunkForEntry(long entry) {
        return lastChunk(chunk -> chunk.entryBefore < entry);
    }

    /** Returns the last chunk that matches {@code predicate}, or the first chunk. */
    private int lastChunk(Predicate<Chunk> predicate) {
        int low = 0;
        int high = chunkCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (predicate.test(chunks[middle])) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /**
     * Returns the location of the message, or null if this list does not have it.
     *
     * @param lastFound the group of the message that was found last, or an empty one. The next message is usually in
     *     the same group
     */
    @Nullable
    Location find(long id, RunGroup lastFound) {
        if (!lastFound.contains(id) && !isEmpty() && id < nextId()) {
            walk(chunkForId(id), group -> {
                if (id >= group.nextId()) {
                    return true;
                }
                lastFound.copyFrom(group);
                return false;
            });
        }
        return lastFound.contains(id) ? lastFound.locate(id) : null;
    }

    /** Visits the runs of ids in {@code fromId <= id < toId}; runs at the ends are shortened. */
    void forEach(long fromId, long toId, Visitor visitor) {
        if (isEmpty() || fromId >= toId) {
            return;
        }
        walk(chunkForId(fromId), group -> {
            group.forEach(fromId, toId, visitor);
            return group.nextId() < toId;
        });
    }

    /** Returns the lowest id in this entry or a later one, or {@link #nextId()} if there is none. */
    long firstIdFrom(long entry) {
        long[] found = {nextId()};
        if (isEmpty()) {
            return found[0];
        }
        walk(chunkForEntry(entry), group -> {
            if (group.lastEntry() < entry) {
                return true;
            }
            long ahead = entry - group.entry;
            long k = ahead <= 0 || group.distance == 0 ? 0 : (ahead + group.distance - 1) / group.distance;
            found[0] = group.firstId + k * group.count;
            return false;
        });
        return found[0];
    }

    /** Writes the number of groups and the groups. */
    void write(WireWriter out) {
        WireWriter groups = new WireWriter(256);
        long[] state = new long[3];
        walk(0, group -> {
            group.write(groups, state[0], state[1]);
            state[0] = group.nextId();
            state[1] = group.lastEntry();
            state[2]++;
            return true;
        });
        out.putVarint(state[2]).putBytes(groups.toByteArray());
    }

    /** The approximate memory of the packed runs, in bytes. */
    long memoryBytes() {
        return fullChunkBytes + (packing == null ? 0 : packing.backing().length);
    }
}
