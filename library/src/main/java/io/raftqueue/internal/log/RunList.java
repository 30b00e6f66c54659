package io.raftqueue.internal.log;

import io.raftqueue.internal.wire.WireWriter;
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

    /** The entry of the last run. The list must not be empty. */
    long lastEntry() {
        return open.lastEntry();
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

    @Nullable
    Location find(long id) {
        return find(id, new RunGroup());
    }

    /**
     * Like {@link #find(long)}.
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
            if (group.firstId >= toId) {
                return false;
            }
            long start = Math.max(0, (fromId - group.firstId) / group.count);
            for (long k = start; k < group.repeat; k++) {
                long first = group.firstId + k * group.count;
                if (first >= toId) {
                    return false;
                }
                int skip = (int) Math.max(0, fromId - first);
                int count = (int) Math.min(group.count, toId - first) - skip;
                if (count > 0) {
                    visitor.run(first + skip, count, group.entry + k * group.distance, group.slot + skip);
                }
            }
            return true;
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

    /** Drops chunks that have only lower ids. */
    void dropBefore(long id) {
        int keepFrom = chunkForId(id);
        if (chunkCount == 0 || keepFrom == 0) {
            return;
        }
        chunkCount -= keepFrom;
        System.arraycopy(chunks, keepFrom, chunks, 0, chunkCount);
        Arrays.fill(chunks, chunkCount, chunkCount + keepFrom, null);
        if (chunks.length > 16 && chunkCount < chunks.length / 4) {
            chunks = Arrays.copyOf(chunks, chunks.length / 2);
        }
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

    /** Reads groups that {@link #write} wrote, and appends those with ids from {@code fromId} on. */
    void read(ByteBuffer in, long fromId) {
        long groups = varint(in);
        RunGroup group = new RunGroup();
        long id = 0;
        long entry = 0;
        for (long i = 0; i < groups; i++) {
            group.read(in, id, entry);
            if (!group.isValid(id, entry)) {
                throw new IllegalArgumentException("invalid runs");
            }
            id = group.nextId();
            entry = group.lastEntry();
            if (group.firstId >= fromId) {
                addGroup(group);
            } else if (id > fromId) {
                addPartial(group, fromId);
            }
        }
    }

    /** Adds a group. Up to three runs are added one by one, so that they can join an equal group. */
    private void addGroup(RunGroup group) {
        for (long k = 0; k < group.repeat; k++) {
            long firstId = group.firstId + k * group.count;
            add(firstId, group.count, group.entry + k * group.distance, group.slot);
            boolean last = open.nextId() == firstId + group.count && open.count == group.count;
            if (last && open.slot == group.slot && (open.repeat == 1 || open.distance == group.distance)) {
                open.distance = group.distance;
                open.repeat += group.repeat - k - 1;
                return;
            }
        }
    }

    private void addPartial(RunGroup group, long fromId) {
        long k = (fromId - group.firstId) / group.count;
        int skip = (int) (fromId - group.firstId - k * group.count);
        add(fromId, group.count - skip, group.entry + k * group.distance, group.slot + skip);
        if (k + 1 < group.repeat) {
            RunGroup rest = new RunGroup();
            rest.copyFrom(group);
            rest.firstId = group.firstId + (k + 1) * group.count;
            rest.entry = group.entry + (k + 1) * group.distance;
            rest.repeat = group.repeat - k - 1;
            addGroup(rest);
        }
    }

    /** The number of messages in all runs. */
    long messages() {
        long[] messages = new long[1];
        walk(0, group -> {
            messages[0] += group.count * group.repeat;
            return true;
        });
        return messages[0];
    }

    /** The approximate memory of this list, in bytes. */
    long memoryBytes() {
        long bytes = 200 + 8L * chunks.length;
        for (int c = 0; c < chunkCount; c++) {
            bytes += 64 + groupsOf(c).limit();
        }
        return bytes;
    }
}
