package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/** Finds records in log segments and compacted files. The caller holds the segment. Thread-safe. */
final class RecordFinder {
    /** Enough for the small records between two points of a {@link SparseIndex}. */
    static final int POINT_BUFFER = SparseIndex.SPACING;

    /** For finding a large record, which is mostly a point itself. */
    private static final int HEADER_BUFFER = 2 << 10;

    private static final int SCAN_BUFFER = 64 << 10;

    final DiskDirectory disk;
    final Checksum checksum;
    final MetadataCache metadata;

    RecordFinder(DiskDirectory disk, Checksum checksum, MetadataCache metadata) {
        this.disk = disk;
        this.checksum = checksum;
        this.metadata = metadata;
    }

    /** Returns a cursor after the record's header, and throws if there is none. */
    SegmentCursor header(Segment segment, long index) throws IOException {
        return Rereads.onFailure(() -> {
            SegmentCursor cursor = before(segment, index, POINT_BUFFER);
            if (!cursor.nextHeaderIs(index)) {
                throw new IOException(segment.name + " has no entry " + index + " at " + cursor.recordStart());
            }
            return cursor;
        });
    }

    /** Returns a cursor before the record, found from the nearest indexed record. */
    SegmentCursor before(Segment segment, long index, int bufferBytes) throws IOException {
        long first = segment.firstIndex();
        long point = indexOf(segment).floor((int) (index - first));
        SegmentCursor cursor =
                new SegmentCursor(segment.file(), point & 0xFFFFFFFFL, segment.end(), checksum, bufferBytes);
        for (long i = first + (point >>> 32); i < index; i++) {
            if (!cursor.nextHeaderIs(i)) {
                break; // reading the record itself will report the corruption
            }
        }
        return cursor;
    }

    /** Returns the record for partial reads, or null if it should be read whole. */
    @Nullable
    PartialRecord large(Segment segment, long index, int cellsPerBlock) throws IOException {
        long extent = indexOf(segment).extent((int) (index - segment.firstIndex()), segment.end());
        if (extent <= SparseIndex.SPACING + BlockChecksums.MIN_RECORD_BYTES) {
            return null;
        }
        SegmentCursor cursor = before(segment, index, HEADER_BUFFER);
        return cursor.nextHeaderIs(index) && cursor.header().length() >= BlockChecksums.MIN_RECORD_BYTES
                ? new PartialRecord(metadata, segment, cursor, cellsPerBlock)
                : null;
    }

    private SparseIndex indexOf(Segment segment) throws IOException {
        SparseIndex.Stored stored = segment.sparseIndex.unloaded();
        if (stored == null) {
            return segment.sparseIndex;
        }
        SparseIndex index = metadata.index(segment);
        if (index == null) {
            byte[] bytes = readStored(segment, stored);
            index = bytes == null ? null : stored.decode(bytes, segment);
            index = index == null ? rebuild(segment) : index;
            metadata.putIndex(segment, index);
        }
        return index;
    }

    /** Returns null if an operator has deleted or emptied the summary to free space. */
    private byte @Nullable [] readStored(Segment segment, SparseIndex.Stored stored) throws IOException {
        if (segment.compacted) { // its summary follows its records
            return read(segment.file(), segment.end() + stored.offset(), stored.length());
        }
        try (DiskFile summary = disk.open(SegmentSummary.fileName(segment))) {
            return read(summary, stored.offset(), stored.length());
        } catch (NoSuchFileException | FileNotFoundException e) {
            return null;
        }
    }

    private static byte @Nullable [] read(DiskFile file, long position, int length) throws IOException {
        if (file.size() < position + length) {
            return null;
        }
        byte[] bytes = new byte[length];
        file.readFully(ByteBuffer.wrap(bytes), position);
        return bytes;
    }

    private SparseIndex rebuild(Segment segment) throws IOException {
        SparseIndex index = new SparseIndex();
        index.add(0, SegmentHeader.BYTES);
        SegmentCursor cursor =
                new SegmentCursor(segment.file(), SegmentHeader.BYTES, segment.end(), checksum, SCAN_BUFFER);
        for (int ordinal = 0; cursor.nextHeaderIs(segment.firstIndex() + ordinal); ordinal++) {
            index.add(ordinal, (int) cursor.recordStart());
        }
        return index;
    }
}
