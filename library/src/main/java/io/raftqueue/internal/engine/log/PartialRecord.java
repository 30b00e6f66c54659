package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The payload of a large record on disk. It reads only the blocks that are accessed, and checks each against its
 * {@linkplain BlockChecksums checksum}. It never reports corruption: its callers then read the whole record, whose own
 * checksum decides. For one thread, while that holds the segment.
 */
final class PartialRecord implements ByteSource {
    private static final int BLOCKS_PER_SCAN_READ = 64;

    /** Abandons a read whose checksums are unknown or do not match. */
    private static final class Unverified extends RuntimeException {
        private static final long serialVersionUID = 1;

        Unverified() {
            super(null, null, false, false);
        }
    }

    /** Verified bytes of the payload. */
    private record Span(int from, ByteBuffer bytes) {}

    final BlockChecksums checksums;
    private final DiskFile file;
    private final SegmentCursor cursor;
    private final List<Span> spans = new ArrayList<>();

    /** @param cursor has just read the record's header */
    PartialRecord(MetadataCache cache, Segment segment, SegmentCursor cursor, int cellsPerBlock) throws IOException {
        RecordFormat.Header header = cursor.header();
        this.file = segment.file();
        this.cursor = cursor;
        this.checksums = new BlockChecksums(
                cache, segment, cursor.recordStart(), cellsPerBlock, header.index(), header.term(), header.length());
    }

    /** Runs code that accesses this payload. Returns null if it needed bytes that could not be verified. */
    <T> @Nullable T tryRead(Supplier<T> reading) throws IOException {
        try {
            return reading.get();
        } catch (Unverified e) {
            return null;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Reads the whole record in small steps, and remembers the checksums of its blocks if it is intact. */
    void scan() throws IOException {
        CRC32C whole = cursor.startChecksum();
        int[] cells = checksums.newCells();
        for (int from = 0; from < checksums.blocks(); from += BLOCKS_PER_SCAN_READ) {
            int to = Math.min(checksums.blocks(), from + BLOCKS_PER_SCAN_READ);
            byte[] bytes = readBlocks(from, to);
            whole.update(bytes, 0, bytes.length);
            checksums.compute(bytes, from, to, cells);
        }
        if ((int) whole.getValue() == cursor.header().checksum()) {
            checksums.remember(cells);
        }
    }

    @Override
    public int length() {
        return cursor.header().length();
    }

    @Override
    public byte[] bytes(int from, int to) {
        if (from == to) {
            return new byte[0];
        }
        Span span = span(from, to);
        byte[] bytes = new byte[to - from];
        span.bytes.get(from - span.from, bytes);
        return bytes;
    }

    @Override
    public int intAt(int at) {
        Span span = span(at, at + Integer.BYTES);
        return span.bytes.getInt(at - span.from);
    }

    /** Reads these bytes at once, so that accesses within them need no further reads. */
    void load(int from, int to) {
        if (from < to) {
            span(from, to);
        }
    }

    private Span span(int from, int to) {
        for (Span span : spans) {
            if (from >= span.from && to <= span.from + span.bytes.capacity()) {
                return span;
            }
        }
        int first = checksums.blockAt(from);
        int end = checksums.blockAt(to - 1) + 1;
        int[] cells = checksums.cells(first, end);
        if (!checksums.areKnown(cells)) {
            throw new Unverified();
        }
        byte[] bytes;
        try {
            bytes = readBlocks(first, end);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (!checksums.match(bytes, first, cells)) {
            throw new Unverified();
        }
        Span span = new Span(checksums.start(first), ByteBuffer.wrap(bytes));
        spans.add(span);
        return span;
    }

    private byte[] readBlocks(int from, int to) throws IOException {
        byte[] bytes = new byte[checksums.start(to) - checksums.start(from)];
        file.readFully(
                ByteBuffer.wrap(bytes), cursor.recordStart() + RecordFormat.HEADER_BYTES + checksums.start(from));
        return bytes;
    }
}
