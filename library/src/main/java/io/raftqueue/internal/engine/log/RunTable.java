package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The locations of the messages of one file, sorted by queue and id. They stay on disk: in the {@link SegmentSummary} of
 * a sealed file, or in the {@link SnapshotFile} for the segment in which the snapshot ends.
 *
 * <pre>
 * varint  number of queues; for each: i64 uid, varint number of groups, the {@link RunGroup groups}
 * </pre>
 *
 * Opening a table divides it into blocks, and keeps a mark and a checksum for each. A lookup reads one block through the
 * {@link MetadataCache}. A table cannot be rebuilt from the records, so all its blocks are kept in memory if that cache has
 * room for them. Damage to its file then still allows a backup or a drain. Thread-safe.
 */
final class RunTable {
    /** From this size on, a block ends with its queue, so that a lookup reads little about other queues. */
    private static final int MIN_BLOCK_BYTES = 1 << 10;

    private static final int MAX_BLOCK_BYTES = 4 << 10;

    /** A table up to this size, as that of regular traffic, takes less memory than its {@link Segment} and stays there. */
    private static final int TINY_BYTES = 256;

    /** Bounds the groups that a lookup decodes. */
    private static final int GROUPS_PER_MARK = 32;

    /** Receives a group, which is valid only during the call. */
    interface Visitor {
        void group(long uid, RunGroup group);
    }

    /** The place of a table in a file. */
    record Region(String file, long position, int length) {}

    /** The verified bytes of a block, with marks within them. */
    static final class Block {
        private static final int OVERHEAD = 80;

        private final byte[] bytes;
        private final RunCursor.Marks marks = new RunCursor.Marks();

        private Block(byte[] bytes, RunCursor cursor) {
            this.bytes = bytes;
            ByteBuffer in = ByteBuffer.wrap(bytes);
            for (int groups = 0; cursor.seekGroup(in); groups++) {
                if (groups % GROUPS_PER_MARK == 0) {
                    marks.add(cursor, in.position());
                }
                cursor.readGroup(in);
            }
            marks.trim();
        }

        private void forEach(long uid, long fromId, long toId, Visitor visitor) {
            if (marks.size() == 0) { // an omitted block
                return;
            }
            int mark = marks.floor(uid, fromId);
            RunCursor cursor = marks.cursor(mark);
            ByteBuffer in = ByteBuffer.wrap(bytes).position(marks.offset(mark));
            while (cursor.seekGroup(in) && cursor.uid <= uid) {
                cursor.readGroup(in);
                if (cursor.uid == uid && cursor.group.nextId() > fromId) {
                    if (cursor.group.firstId >= toId) {
                        return;
                    }
                    visitor.group(uid, cursor.group);
                }
            }
        }

        long memoryBytes() {
            return OVERHEAD + bytes.length + marks.memoryBytes();
        }
    }

    private final DiskDirectory disk;
    private final MetadataCache cache;
    private final FailureGate gate;
    private final Region region;

    // These are constant once the table is open.
    private final RunCursor.Marks blocks = new RunCursor.Marks();
    private int[] checksums = new int[1];
    /** All blocks, or none. */
    private List<Block> resident = List.of();

    private long queues;
    private long runs;
    private long messages;
    private long firstEntry = Long.MAX_VALUE;
    private long lastEntry;
    private int fingerprint;

    private volatile boolean retired;
    /** The damaged blocks, which count as empty. */
    private volatile Set<Integer> omitted = Set.of();

    private RunTable(RecordFinder files, FailureGate gate, Region region) {
        this.disk = files.disk;
        this.cache = files.metadata;
        this.gate = gate;
        this.region = region;
    }

    /**
     * Reads a table as a stream. The caller has just written it, or has verified the checksum of its file.
     *
     * @throws IllegalArgumentException if the content is invalid
     */
    static RunTable open(RecordFinder files, FailureGate gate, Region region) throws IOException {
        RunTable table = new RunTable(files, gate, region);
        try (DiskFile file = files.disk.open(region.file())) {
            table.new Scan(file).run();
            table.loadIfItFits(file);
        } catch (BufferUnderflowException | ArithmeticException e) {
            throw new IllegalArgumentException("invalid runs", e);
        }
        return table;
    }

    private void loadIfItFits(DiskFile file) throws IOException {
        // The marks take at most half as much as the groups.
        if (isTiny() || cache.canPin(region.length() * 3L / 2)) {
            List<Block> all = new ArrayList<>(blocks.size());
            for (int block = 0; block < blocks.size(); block++) {
                all.add(new Block(read(file, block), blocks.cursor(block)));
            }
            resident = all;
            if (!isTiny()) {
                cache.pin(this, residentBytes());
            }
        }
    }

    private boolean isTiny() {
        return region.length() <= TINY_BYTES;
    }

    private long residentBytes() {
        return resident.stream().mapToLong(Block::memoryBytes).sum();
    }

    /** Validates the table and finds its blocks. */
    private final class Scan {
        private final DiskFile file;
        private final RunCursor cursor = new RunCursor();
        private final CRC32C crc = new CRC32C();
        private final byte[] bytes = new byte[Math.min(region.length(), StateInFile.CHUNK_BYTES)];
        private final ByteBuffer in = ByteBuffer.wrap(bytes).limit(0);

        /** The offset of the buffer in the table. */
        private int bufferStart;

        /** The bytes of the buffer before this position are in the checksum of their block. */
        private int summed;

        Scan(DiskFile file) {
            this.file = file;
        }

        void run() throws IOException {
            fill();
            queues = RunList.varint(in);
            for (long i = 0; i < queues; i++) {
                long before = cursor.uid;
                fill();
                cursor.readQueue(in);
                if (i > 0 && cursor.uid <= before) {
                    throw new IllegalArgumentException("queue " + cursor.uid + " follows queue " + before);
                }
                for (int blockBytes = MIN_BLOCK_BYTES; cursor.groupsLeft > 0; blockBytes = MAX_BLOCK_BYTES) {
                    readGroup(blockBytes);
                }
            }
            if (offset() < region.length()) {
                throw new IllegalArgumentException((region.length() - offset()) + " bytes behind the runs");
            }
            endBlock();
            blocks.trim();
            checksums = Arrays.copyOf(checksums, blocks.size());
            fingerprint = Arrays.hashCode(checksums);
        }

        private void readGroup(int blockBytes) throws IOException {
            if (blocks.size() == 0 || offset() - blocks.offset(blocks.size() - 1) >= blockBytes) {
                endBlock();
                blocks.add(cursor, offset());
            }
            fill();
            cursor.readValidGroup(in);
            RunGroup group = cursor.group;
            messages = Math.addExact(messages, group.nextId() - group.firstId);
            runs += group.repeat;
            firstEntry = Math.min(firstEntry, group.entry);
            lastEntry = Math.max(lastEntry, group.lastEntry());
        }

        private int offset() {
            return bufferStart + in.position();
        }

        private void endBlock() {
            sum();
            if (blocks.size() > checksums.length) {
                checksums = Arrays.copyOf(checksums, 2 * checksums.length);
            }
            if (blocks.size() > 0) {
                checksums[blocks.size() - 1] = (int) crc.getValue();
            }
            crc.reset();
        }

        private void sum() {
            crc.update(bytes, summed, in.position() - summed);
            summed = in.position();
        }

        private void fill() throws IOException {
            if (in.remaining() < RunCursor.MAX_ITEM_BYTES && bufferStart + in.limit() < region.length()) {
                sum();
                bufferStart = offset();
                summed = 0;
                in.clear().limit(Math.min(bytes.length, region.length() - bufferStart));
                Rereads.confirmed(file, in, region.position() + bufferStart);
                in.flip();
            }
        }
    }

    long queues() {
        return queues;
    }

    long runs() {
        return runs;
    }

    long messages() {
        return messages;
    }

    int diskBytes() {
        return region.length();
    }

    long memoryBytes() {
        return blocks.memoryBytes() + (long) Integer.BYTES * checksums.length + (isTiny() ? residentBytes() : 0);
    }

    /** Returns a hash of the content. */
    int fingerprint() {
        return fingerprint;
    }

    /** Whether all runs are in the entries {@code from <= entry <= to}. */
    boolean liesWithin(long from, long to) {
        return messages == 0 || (firstEntry >= from && lastEntry <= to);
    }

    /** Call it before the table's file is deleted. Concurrent lookups then give up instead of failing the log. */
    void retire() {
        retired = true;
        cache.forget(this, blocks.size());
    }

    /** Visits all groups without caching them. The table must not be retired meanwhile. */
    void forEach(Visitor visitor) throws IOException {
        if (omitted.size() == blocks.size()) {
            return; // the file may not even open
        }
        if (isResident()) {
            for (int block = 0; block < blocks.size(); block++) {
                forEach(resident.get(block).bytes, blocks.cursor(block), visitor);
            }
            return;
        }
        try (DiskFile file = disk.open(region.file())) {
            for (int block = 0; block < blocks.size(); block++) {
                if (!omitted.contains(block)) {
                    forEach(read(file, block), blocks.cursor(block), visitor);
                }
            }
        } catch (DiskFullException noDescriptor) {
            throw noDescriptor;
        } catch (IOException e) {
            throw gate.failRead(region.file(), "reading " + region.file(), e);
        }
    }

    /** Whether lookups need no file. */
    boolean isResident() {
        return resident.size() == blocks.size();
    }

    /**
     * What can be read of a table.
     *
     * @param messages those of the readable blocks
     * @param ioError null if each unreadable block has failed its checksum
     */
    record Remains(
            List<MessageRange> messages,
            Set<Integer> unreadableBlocks,
            @Nullable IOException ioError) {}

    /** Reads each block from the file, which must be known as damaged. */
    Remains remains() {
        List<MessageRange> found = new ArrayList<>();
        var joiner = new RangeJoiner(found::add);
        Set<Integer> unreadable = new HashSet<>();
        IOException ioError = null;
        for (int block = 0; block < blocks.size(); block++) {
            try {
                forEach(read(block), blocks.cursor(block), joiner);
            } catch (MissingBodiesException mismatch) {
                unreadable.add(block);
            } catch (IOException e) {
                unreadable.add(block);
                ioError = e;
            }
        }
        joiner.flush();
        return new Remains(found, unreadable, ioError);
    }

    /** From now on, treats these blocks as empty. */
    void omit(Set<Integer> damagedBlocks) {
        omitted = Set.copyOf(damagedBlocks);
    }

    private static void forEach(byte[] block, RunCursor cursor, Visitor visitor) {
        for (ByteBuffer in = ByteBuffer.wrap(block); cursor.seekGroup(in); ) {
            cursor.readGroup(in);
            visitor.group(cursor.uid, cursor.group);
        }
    }

    /** Like {@link #forEach(Visitor)}, but visits the longest ranges of consecutive ids. */
    void forEachRange(Consumer<MessageRange> visitor) throws IOException {
        var joiner = new RangeJoiner(visitor);
        forEach(joiner);
        joiner.flush();
    }

    private static final class RangeJoiner implements Visitor {
        private final Consumer<MessageRange> visitor;
        private long queue;
        private long from;
        private long to;

        RangeJoiner(Consumer<MessageRange> visitor) {
            this.visitor = visitor;
        }

        @Override
        public void group(long uid, RunGroup group) {
            if (uid != queue || group.firstId != to) {
                flush();
                queue = uid;
                from = group.firstId;
            }
            to = group.nextId();
        }

        void flush() {
            if (from < to) {
                visitor.accept(new MessageRange(queue, from, to - from));
            }
        }
    }

    /** Visits a queue's runs with {@code fromId <= id < toId}. It may end early if the table is retired. */
    void forEach(long uid, long fromId, long toId, RunList.Visitor visitor) {
        for (int i = blocks.floor(uid, fromId); i < blocks.size() && blocks.precedes(i, uid, toId - 1); i++) {
            Block block = block(i, true);
            if (block == null) {
                return;
            }
            block.forEach(uid, fromId, toId, (same, group) -> group.forEach(fromId, toId, visitor));
        }
    }

    /** Returns the group of a message. Returns null if there is none, the table is retired, or it would have to block. */
    @Nullable
    RunGroup find(long uid, long id, boolean mayBlock) {
        Block block = blocks.size() == 0 ? null : block(blocks.floor(uid, id), mayBlock);
        RunGroup found = new RunGroup();
        if (block != null) {
            block.forEach(uid, id, id + 1, (same, group) -> found.copyFrom(group));
        }
        return found.contains(id) ? found : null;
    }

    private @Nullable Block block(int number, boolean mayBlock) {
        if (omitted.contains(number)) {
            return new Block(new byte[0], blocks.cursor(number));
        }
        Block block = resident.isEmpty() ? cache.block(this, number) : resident.get(number);
        if (block != null || !mayBlock || retired) {
            return block;
        }
        try {
            block = new Block(Rereads.onFailure(() -> read(number)), blocks.cursor(number));
        } catch (IOException e) {
            if (retired) {
                return null;
            }
            throw gate.failRead(region.file(), "reading " + region.file(), e);
        }
        cache.putBlock(this, number, block);
        return block;
    }

    private byte[] read(int block) throws IOException {
        try (DiskFile file = disk.open(region.file())) {
            return read(file, block);
        }
    }

    private byte[] read(DiskFile file, int block) throws IOException {
        int end = block + 1 < blocks.size() ? blocks.offset(block + 1) : region.length();
        byte[] bytes = new byte[end - blocks.offset(block)];
        long position = region.position() + blocks.offset(block);
        file.readFully(ByteBuffer.wrap(bytes), position);
        int difference = checksumDifference(bytes, block);
        if (difference != 0) {
            Rereads.confirmed(file, ByteBuffer.wrap(bytes), position);
            difference = checksumDifference(bytes, block);
        }
        if (difference != 0) {
            var damage =
                    new CorruptLogException(disk, region.file(), position, "the checksum of its index does not match");
            boolean corrected = FlippedBit.correct(bytes, bytes.length, difference) && isValid(bytes, block);
            if (!corrected || !gate.acceptCorrection(region.file(), damage)) {
                throw gate.failRead(region.file(), "reading " + region.file(), damage);
            }
        }
        return bytes;
    }

    private int checksumDifference(byte[] bytes, int block) {
        return Checksum.plain(bytes, 0, bytes.length) ^ checksums[block];
    }

    /** Rejects most of the wider damage that passes for a flipped bit. */
    private boolean isValid(byte[] bytes, int block) {
        RunCursor cursor = blocks.cursor(block);
        try {
            for (ByteBuffer in = ByteBuffer.wrap(bytes); cursor.seekGroup(in); ) {
                cursor.readValidGroup(in);
            }
        } catch (BufferUnderflowException | IllegalArgumentException | ArithmeticException invalid) {
            return false;
        }
        return block + 1 == blocks.size() || cursor.uid <= blocks.cursor(block + 1).uid;
    }
}
