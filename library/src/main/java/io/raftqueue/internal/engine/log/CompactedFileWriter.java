package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeMap;

/** Writes one {@link CompactedFile} under a temporary name, and renames it when it is complete and fsynced. */
final class CompactedFileWriter implements AutoCloseable {
    /** Size of the messages in one record. It is small, because the first read of a message reads its whole record. */
    static final int RECORD_BYTES = 64 << 10;
    /** Approximate limit for the size of a file, so that offsets stay small and space is freed in small steps. */
    static final long FILE_BYTES = 64L << 20;

    private final LogComponents parts;
    private final String name;
    private final long sequence;
    private final long installedWith;
    private final long keptFree;
    private final DiskFile file;
    private final Segment segment;
    private final TreeMap<Long, RunList> runs = new TreeMap<>();
    private final byte[] header = new byte[RecordFormat.HEADER_BYTES];

    /** The last records, which are not in the file yet. Many queues have many small ones. */
    private WireWriter unwritten = new WireWriter(0);

    private long messages;
    private boolean published;

    CompactedFileWriter(LogComponents parts, long sequence, long installedWith, long keptFree) throws IOException {
        this.keptFree = keptFree;
        this.parts = parts;
        this.sequence = sequence;
        this.installedWith = installedWith;
        this.name = SegmentHeader.fileName(SegmentHeader.Kind.COMPACTED, sequence);
        this.segment = new Segment(parts.disk, name, sequence, Long.MAX_VALUE);
        parts.disk.delete(temporaryName());
        this.file = parts.disk.create(temporaryName());
    }

    private String temporaryName() {
        return name + DataDirectory.TEMPORARY;
    }

    /** Encodes the payload of a record from messages with consecutive ids. */
    static byte[] payload(long uid, long firstId, List<byte[]> bodies) {
        int size = sizeOf(bodies);
        ByteBuffer b = ByteBuffer.allocate(size).putLong(uid).putLong(firstId).putInt(bodies.size());
        for (byte[] body : bodies) {
            b.putInt(body.length).put(body);
        }
        return b.array();
    }

    private static int sizeOf(List<byte[]> bodies) {
        int size = CompactedFile.RECORD_HEADER_BYTES;
        for (byte[] body : bodies) {
            size = Math.addExact(size, Integer.BYTES + body.length);
        }
        return size;
    }

    /** Whether the record can be added: within a file, the ids of a queue only grow. */
    boolean accepts(byte[] payload) {
        ByteBuffer b = ByteBuffer.wrap(payload);
        RunList list = runs.get(b.getLong(0));
        return list == null || b.getLong(8) >= list.nextId();
    }

    /** Adds a record. After a full disk the call can be repeated. */
    void add(byte[] payload) throws IOException {
        ByteBuffer b = ByteBuffer.wrap(payload);
        long uid = b.getLong(0);
        int count = b.getInt(16);
        long ordinal = segment.isEmpty() ? 1 : segment.lastIndex() + 1;
        Entry record = new Entry(ordinal, 0, false, 0, payload);
        RecordFormat.writeHeader(header, record, 0, parts.checksum);
        // The first records are written at once, so that even a small file checks the free space.
        if (segment.end() > RECORD_BYTES && unwritten.size() + payload.length < RECORD_BYTES) {
            unwritten.putBytes(header).putBytes(payload);
        } else {
            SegmentPreallocator.requireFreeSpace(parts.disk, unwritten.size() + RecordFormat.sizeOf(record) + keptFree);
            flush();
            file.writeFully(ByteBuffer.wrap(header), segment.end());
            file.writeFully(ByteBuffer.wrap(payload), segment.end() + header.length);
        }
        runs.computeIfAbsent(uid, u -> new RunList()).add(b.getLong(8), count, ordinal, 0);
        if (payload.length >= BlockChecksums.MIN_RECORD_BYTES && parts.metadata.hasRoomFor(payload.length)) {
            var checksums = new BlockChecksums(
                    parts.metadata,
                    segment,
                    segment.end(),
                    CompactedRecord.CELLS_PER_BLOCK,
                    ordinal,
                    0,
                    payload.length);
            CompactedRecord.remember(checksums, payload);
        }
        segment.recordAppend(ordinal, RecordFormat.sizeOf(record));
        messages += count;
    }

    private void flush() throws IOException {
        file.writeFully(ByteBuffer.wrap(unwritten.backing(), 0, unwritten.size()), segment.end() - unwritten.size());
        unwritten = new WireWriter(0);
    }

    private void writeRuns(WireWriter out) {
        out.putVarint(runs.size());
        runs.forEach((uid, list) -> list.write(out.putLong(uid)));
    }

    boolean isFull() {
        return segment.end() >= FILE_BYTES;
    }

    long messages() {
        return messages;
    }

    /** Completes, fsyncs and renames the file. The rename is durable after the next directory fsync. */
    String publish() throws IOException {
        flush();
        byte[] head = SegmentSummary.head(segment, new TermIndex(), new InternalIndex());
        RunTable.Region table = SegmentSummary.write(
                parts.records, file, name, segment.end(), head, sink -> WireWriter.writeChunked(this::writeRuns, sink));
        long footer = table.position() + table.length() + Integer.BYTES;
        file.writeFully(ByteBuffer.allocate(CompactedFile.FOOTER_BYTES).putLong(0, segment.end()), footer);
        long size = footer + CompactedFile.FOOTER_BYTES;
        file.writeFully(
                SegmentHeader.encode(
                        SegmentHeader.Kind.COMPACTED, sequence, size, installedWith, parts.incarnation, parts.checksum),
                0);
        file.force();
        file.close();
        parts.disk.rename(temporaryName(), name);
        published = true;
        return name;
    }

    /** Deletes the file, even a published one. Only for a file that the log has not begun to use. */
    void discard() throws IOException {
        parts.metadata.forget(name, segment.end());
        file.close();
        parts.disk.delete(published ? name : temporaryName());
    }

    @Override
    public void close() throws IOException {
        if (!published) {
            discard();
        }
    }
}
