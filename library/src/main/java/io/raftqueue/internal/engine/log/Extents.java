package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Maps ranges of one queue's ids to the numbers of the files that hold them. A node has such a range for each queue in
 * each file, so they are packed into about three bytes each. Not thread-safe.
 *
 * <pre>
 * varint 2*(number of ids) + (ids left out before it), [varint ids left out], zigzag varint change of the file number
 * </pre>
 */
final class Extents {
    /** In place of a file number. */
    static final long NONE = -1;

    /** Bounds the bytes that a lookup or a change decodes. */
    private static final int CHUNK_BYTES = 128;

    private static final int CHUNK_OVERHEAD = 64;

    /** The file of the ids {@code from <= id < to}. */
    record Extent(long from, long to, long file) {}

    private static final class Chunk {
        byte[] bytes = new byte[0];
        long end;
        long lastFile;

        /** Appends extents from this position of the list until the chunk is full, and returns the next position. */
        int append(List<Extent> extents, int first) {
            WireWriter out = new WireWriter(bytes.length + 2).putBytes(bytes);
            int next = first;
            while (next < extents.size() && out.size() < CHUNK_BYTES) {
                Extent extent = extents.get(next++);
                long gap = extent.from - end;
                out.putVarint((extent.to - extent.from) << 1 | (gap == 0 ? 0 : 1));
                if (gap != 0) {
                    out.putVarint(gap);
                }
                out.putSigned(extent.file - lastFile);
                end = extent.to;
                lastFile = extent.file;
            }
            bytes = out.toByteArray();
            return next;
        }

        /** Adds the parts of its extents with {@code from <= id < to} to the list. */
        void collect(long from, long to, List<Extent> found) {
            long id = 0;
            long file = 0;
            for (ByteBuffer in = ByteBuffer.wrap(bytes); in.hasRemaining() && id < to; ) {
                long head = RunList.varint(in);
                long first = id + ((head & 1) == 0 ? 0 : RunList.varint(in));
                long change = RunList.varint(in);
                id = first + (head >>> 1);
                file += (change >>> 1) ^ -(change & 1);
                add(found, Math.max(first, from), Math.min(id, to), file);
            }
        }
    }

    private final ArrayList<Chunk> chunks = new ArrayList<>(0);
    private long memoryBytes;

    private static void add(List<Extent> extents, long from, long to, long file) {
        if (from >= to || file == NONE) {
            return;
        }
        Extent last = extents.isEmpty() ? null : extents.get(extents.size() - 1);
        if (last != null && last.to == from && last.file == file) {
            extents.set(extents.size() - 1, new Extent(last.from, to, file));
        } else {
            extents.add(new Extent(from, to, file));
        }
    }

    long fileOf(long id) {
        List<Extent> found = within(id, id + 1);
        return found.isEmpty() ? NONE : found.get(0).file;
    }

    /** Returns the extents with {@code from <= id < to}, in order. Those at the ends are shortened. */
    List<Extent> within(long from, long to) {
        List<Extent> found = new ArrayList<>();
        for (int i = chunkOf(from), last = chunkOf(to - 1); i <= last && i < chunks.size(); i++) {
            chunks.get(i).collect(from, to, found);
        }
        return found;
    }

    /** Assigns a range that is not empty to a file, or to {@link #NONE}. Returns where its ids were before. */
    List<Extent> put(long from, long to, long file) {
        Chunk tail = chunks.isEmpty() ? null : chunks.get(chunks.size() - 1);
        if (tail != null
                && from >= tail.end
                && file != NONE
                && file != tail.lastFile
                && tail.bytes.length < CHUNK_BYTES) {
            memoryBytes -= tail.bytes.length;
            tail.append(List.of(new Extent(from, to, file)), 0);
            memoryBytes += tail.bytes.length;
            return List.of();
        }
        List<Extent> previous = within(from, to);
        // The neighbors are packed again too, so that extents join and chunks stay well filled.
        List<Chunk> changed = chunks.subList(Math.max(0, chunkOf(from) - 1), Math.min(chunks.size(), chunkOf(to) + 2));
        List<Extent> extents = new ArrayList<>();
        changed.forEach(chunk -> chunk.collect(0, from, extents));
        add(extents, from, to, file);
        changed.forEach(chunk -> chunk.collect(to, Long.MAX_VALUE, extents));
        List<Chunk> packed = new ArrayList<>();
        for (int next = 0; next < extents.size(); ) {
            Chunk chunk = new Chunk();
            next = chunk.append(extents, next);
            packed.add(chunk);
        }
        memoryBytes += memoryOf(packed) - memoryOf(changed);
        int replaced = changed.size();
        changed.addAll(packed);
        changed.subList(0, replaced).clear();
        chunks.trimToSize();
        return previous;
    }

    /** Returns the first chunk that ends after the id, or the number of chunks. */
    private int chunkOf(long id) {
        int low = 0;
        int high = chunks.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (chunks.get(middle).end > id) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private static long memoryOf(List<Chunk> chunks) {
        long bytes = 0;
        for (Chunk chunk : chunks) {
            bytes += CHUNK_OVERHEAD + chunk.bytes.length;
        }
        return bytes;
    }

    long memoryBytes() {
        return memoryBytes;
    }
}
