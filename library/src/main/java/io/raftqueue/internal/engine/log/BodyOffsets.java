package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The position and checksum of each body of a sealed file in which many queues alternate. With them, a reader of one queue
 * reads its own bodies instead of the records or blocks around them, and needs no cache. They are in the file
 * {@code <name>.offsets}:
 *
 * <pre>
 *  0  i32  magic, version in the last byte
 *  4  i32  for each record: the number of slots in the records before it
 *  …       for each slot: i32 position in the sealed file, i32 length, u32 checksum
 * </pre>
 *
 * The file is derived, and releases before 0.6.0 ignore it. It is neither fsynced nor trusted: a checksum covers the body,
 * its record and slot, the identity of the sealed file and the magic. After any mismatch, readers use the records again,
 * whose own checksums decide about corruption, and the file is rebuilt.
 *
 * <p>A sealed file that is recorded as damaged keeps its offsets after a mismatch. They are the only way to the intact
 * bodies of a damaged record, and takes rely on reading whatever a {@link DamageSurvey} has read.
 *
 * <p>Any thread may read. Writing holds {@link SnapshotStore#publishing}.
 */
final class BodyOffsets {
    static final String SUFFIX = ".offsets";

    private static final int MAGIC = 0x52514F01;
    private static final int SLOT_BYTES = 3 * Integer.BYTES;

    /** With fewer queues, reading all records for each of them costs little. */
    private static final int MIN_QUEUES = 3;

    /** Bounds the files that one step reads, because other work waits for the same thread. */
    private static final long STEP_BYTES = 64 << 20;

    /** Ranges are read at once if at most this many bytes lie between them. */
    private static final int MAX_GAP = 256;

    private static final long MIXER = 0x9E3779B97F4A7C15L;

    private final LogComponents parts;

    /** The files that need no offsets, or have a damaged record. */
    private final Set<Segment> skipped = new HashSet<>();

    BodyOffsets(LogComponents parts) {
        this.parts = parts;
    }

    static String fileName(Segment file) {
        return file.name.substring(0, file.name.lastIndexOf('.')) + SUFFIX;
    }

    static boolean isName(String name) {
        return Stream.of(SegmentHeader.Kind.values())
                .anyMatch(kind -> SegmentHeader.sequenceOf(kind, name, SUFFIX) >= 0);
    }

    /** Whether the runs of a sealed file are shorter than what is read to find one, and belong to several queues. */
    static boolean isScattered(Segment file) {
        return file.runs().queues() >= MIN_QUEUES && areShort(file.runs().runs(), file);
    }

    private static boolean areShort(long runs, Segment file) {
        return runs > file.end() / BlockChecksums.MIN_RECORD_BYTES;
    }

    /** Finds the offsets that earlier processes wrote. */
    void recover() throws IOException {
        Set<String> names = new HashSet<>(parts.disk.list());
        for (Segment file : parts.indexedFiles()) {
            if (file.isSummarized() && names.contains(fileName(file))) {
                try (DiskFile offsets = parts.disk.open(fileName(file))) {
                    file.offsetsBytes = offsets.size();
                }
            }
        }
    }

    /** Writes some of the missing offsets of compacted files, and of segments before this entry. Returns whether more remain. */
    boolean writeMissing(long beforeEntry) throws IOException {
        skipped.removeIf(Segment::isClosed);
        long bytes = 0;
        for (Segment file : parts.indexedFiles()) {
            boolean due = file.compacted || (file.isSummarized() && file.lastIndex() < beforeEntry);
            if (due
                    && !file.damaged
                    && file.offsetsBytes == 0
                    && file.liveMessages() > 0
                    && isScattered(file)
                    && !skipped.contains(file)) {
                if (bytes >= STEP_BYTES) {
                    return true;
                }
                bytes += file.end() + file.runs().diskBytes();
                write(file);
            }
        }
        return false;
    }

    private void write(Segment file) throws IOException {
        int[] slots = new int[records(file)];
        long[] waitingRuns = new long[1];
        file.runs().forEach((uid, group) -> {
            if (!areShort(waitingRuns[0], file)) {
                QueueBodies queue = parts.messages.queue(uid);
                waitingRuns[0] += queue != null && group.nextId() > queue.head() ? group.repeat : 0;
            }
            for (long entry = group.entry; entry <= group.lastEntry(); entry += Math.max(1, group.distance)) {
                int record = (int) (entry - file.firstIndex());
                slots[record] = Math.max(slots[record], group.slot + group.count);
            }
        });
        parts.disk.delete(fileName(file));
        if (areShort(waitingRuns[0], file) && file.acquire()) {
            try (DiskFile offsets = parts.disk.create(fileName(file))) {
                file.offsetsBytes = write(file, slots, new FileAppender(parts.disk, offsets, 0));
            } catch (DiskFullException full) {
                parts.disk.delete(fileName(file));
                throw full;
            } finally {
                file.release();
            }
        }
        if (file.offsetsBytes == 0) {
            skipped.add(file);
        }
    }

    /** Returns the size of the offsets, or 0 if a record is damaged. A reader that needs that record reports it. */
    private int write(Segment file, int[] slots, FileAppender out) throws IOException {
        WireWriter directory = new WireWriter(slotsStart(file)).putInt(MAGIC);
        int total = 0;
        for (int count : slots) {
            directory.putInt(total);
            total += count;
        }
        out.append(directory.backing(), directory.size());
        long identity = identity(file);
        var cursor = new SegmentCursor(
                file.file(), SegmentHeader.BYTES, file.end(), parts.checksum, StateInFile.CHUNK_BYTES);
        byte[] encoded = new byte[SLOT_BYTES];
        for (int record = 0; record < slots.length; record++) {
            if (!nextIsReadable(cursor) || cursor.entry().index() != file.firstIndex() + record) {
                return 0;
            }
            byte[] payload = cursor.entry().payload();
            ByteSource source = ByteSource.of(payload);
            int start = (int) cursor.recordStart() + RecordFormat.HEADER_BYTES;
            int previousEnd = CompactedFile.RECORD_HEADER_BYTES;
            for (int slot = 0; slot < slots[record]; slot++) {
                ByteSource.Range body = file.compacted
                        ? new ByteSource.Range(previousEnd + Integer.BYTES, CompactedRecord.end(source, previousEnd))
                        : parts.bodies.format.locate(source, slot);
                previousEnd = body.to();
                int length = body.to() - body.from();
                ByteBuffer.wrap(encoded)
                        .putInt(start + body.from())
                        .putInt(length)
                        .putInt(checksum(identity, record, slot, payload, body.from(), length));
                out.append(encoded, SLOT_BYTES);
            }
        }
        out.flush();
        return out.size();
    }

    private static boolean nextIsReadable(SegmentCursor cursor) {
        try {
            return cursor.nextConfirmed() == SegmentCursor.ReadResult.RECORD;
        } catch (IOException unreadable) {
            return false; // the offsets are optional, and the verification reports the file
        }
    }

    private static int records(Segment file) {
        return (int) (file.lastIndex() - file.firstIndex() + 1);
    }

    private static int slotsStart(Segment file) {
        return Integer.BYTES * (records(file) + 1);
    }

    /** Includes the content, because an older release may have given the name of a compacted file to another one. */
    private long identity(Segment file) {
        long name = ((long) MAGIC << 32 ^ parts.incarnation.hashCode()) * MIXER + file.sequence;
        return (name * MIXER + file.end()) * MIXER + file.runs().fingerprint();
    }

    private static int checksum(long identity, int record, int slot, byte[] bytes, int from, int length) {
        return Checksum.plain(bytes, from, length)
                ^ Long.hashCode(((identity * MIXER + record) * MIXER + slot) * MIXER);
    }

    /**
     * Returns the body of a message, and those of the following ones in this file that fit into the window. Returns null if
     * the body must be read from its record instead.
     */
    @Nullable
    List<byte[]> bodies(Segment file, long uid, long id, int window) {
        long size = file.offsetsBytes;
        if (size == 0 || !file.acquire()) {
            return null;
        }
        try {
            long slots = Math.max(0, size - slotsStart(file)) / SLOT_BYTES;
            long count = Math.min(BodyStore.MAX_BATCH_MESSAGES, 1 + window * slots / file.end());
            List<Body> wanted = new ArrayList<>();
            file.runs().forEach(uid, id, id + count, (firstId, length, entry, slot) -> {
                for (int i = 0; i < length && firstId + i == id + wanted.size(); i++) {
                    wanted.add(new Body((int) (entry - file.firstIndex()), slot + i));
                }
            });
            return wanted.isEmpty() ? null : read(file, size, wanted, window);
        } catch (IOException unusable) {
            if (file.damaged) {
                // The fault may be in a following body. Returning only the first would repeat this read for each one.
                return window > 0 && bodies(file, uid, id, 0) != null ? bodies(file, uid, id, window / 2) : null;
            }
            file.offsetsBytes = 0; // the caller reads the record instead, which reports an error of the sealed file
            return null;
        } finally {
            file.release();
        }
    }

    /** A body that is being read. Its range is first that of its record's count, then of its slot, then of itself. */
    private static final class Body {
        final int record;
        final int slot;
        long position;
        int length;
        int checksum;

        Body(int record, int slot) {
            this.record = record;
            this.slot = slot;
            this.position = Integer.BYTES * (record + 1L);
            this.length = Integer.BYTES;
        }
    }

    private @Nullable List<byte[]> read(Segment file, long size, List<Body> wanted, int window) throws IOException {
        int slotsStart = slotsStart(file);
        // Only one file is open at a time, or readers could wait for each other's descriptors.
        try (DiskFile offsets = parts.disk.open(fileName(file))) {
            gather(offsets, size, wanted, (body, in) -> {
                body.position = slotsStart + SLOT_BYTES * ((long) in.getInt() + body.slot);
                body.length = SLOT_BYTES;
            });
            gather(offsets, size, wanted, (body, in) -> {
                body.position = in.getInt();
                body.length = in.getInt();
                body.checksum = in.getInt();
            });
        }
        if (wanted.get(0).length > ReadAhead.MAX_WINDOW) {
            return null; // a large body gains nothing here, and a damaged length must not fill the heap
        }
        int count = 1;
        for (long bytes = wanted.get(0).length; count < wanted.size() && bytes + wanted.get(count).length <= window; ) {
            bytes += wanted.get(count++).length;
        }
        long identity = identity(file);
        List<byte[]> bodies = new ArrayList<>(count);
        gather(file.file(), file.end(), wanted.subList(0, count), (body, in) -> {
            byte[] bytes = new byte[body.length];
            in.get(bytes);
            if (checksum(identity, body.record, body.slot, bytes, 0, bytes.length) == body.checksum) {
                bodies.add(bytes);
            }
        });
        if (bodies.size() < count) {
            throw new IOException("a checksum of " + fileName(file) + " does not match");
        }
        return bodies;
    }

    /** Reads the current range of each body, adjacent ones at once, and passes it to the visitor. */
    private static void gather(DiskFile file, long size, List<Body> bodies, BiConsumer<Body, ByteBuffer> visitor)
            throws IOException {
        for (int next = 0; next < bodies.size(); ) {
            int first = next;
            long from = bodies.get(first).position;
            long to = from;
            while (next < bodies.size()
                    && bodies.get(next).position >= from
                    && bodies.get(next).position <= to + MAX_GAP
                    && to - from < StateInFile.CHUNK_BYTES) {
                Body body = bodies.get(next++);
                to = Math.max(to, body.position + body.length);
                if (from < 0 || body.length < 0 || to > size) {
                    throw new IOException("an offset lies outside of " + file.name());
                }
            }
            ByteBuffer in = ByteBuffer.allocate((int) (to - from));
            file.readFully(in, from);
            for (int i = first; i < next; i++) {
                Body body = bodies.get(i);
                visitor.accept(body, in.position((int) (body.position - from)));
            }
        }
    }
}
