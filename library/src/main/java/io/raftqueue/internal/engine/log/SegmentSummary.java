package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The summary of a full segment, so that startup need not read the whole segment. For a log segment it is the file
 * {@code log-<sequence>.idx}; a compacted file has it at its end. It is durable before a snapshot depends on it.
 *
 * <pre>
 *  0  i32     magic, version in the last byte
 *  4  i32     length of the whole
 *  8  i64     sequence number of the segment
 * 16  varints first index, entries, end of the records, messages stored in them
 *     varints number of terms; for each: entries since the one before, term
 *     varints number of internal entries; for each: entries since the one before
 *     varints number of points; for each: entries and bytes since the one before ({@link SparseIndex})
 *             the {@link RunTable}
 *  …  u32     CRC-32C of the incarnation and the bytes before
 * </pre>
 */
final class SegmentSummary {
    static final String SUFFIX = ".idx";
    private static final int MAGIC = 0x52515801;
    private static final int HEAD = 16;

    private SegmentSummary() {}

    static String fileName(Segment segment) {
        String name = segment.name;
        return name.substring(0, name.lastIndexOf('.')) + SUFFIX;
    }

    /** Writes a summary at this position of the file, and returns the place of its runs in the file of that name. */
    static RunTable.Region write(
            RecordFinder files, DiskFile file, String name, long position, byte[] head, EncodedState runs)
            throws IOException {
        FileAppender out = new FileAppender(files.disk, file, position + head.length);
        out.append(runs);
        int runBytes = out.size();
        ByteBuffer.wrap(head).putInt(4, head.length + runBytes + Integer.BYTES);
        out.appendInt(Checksum.concat(files.checksum.of(head, 0, head.length), out.crc(), runBytes));
        out.flush();
        file.writeFully(ByteBuffer.wrap(head), position);
        return new RunTable.Region(name, position + head.length, runBytes);
    }

    /** Encodes the fields before the runs, for {@link #write}. */
    static byte[] head(Segment segment, TermIndex terms, InternalIndex internal) {
        WireWriter out = new WireWriter(1024);
        out.putInt(MAGIC).putInt(0).putLong(segment.sequence);
        long first = segment.firstIndex();
        out.putVarint(first)
                .putVarint(segment.lastIndex() - first + 1)
                .putVarint(segment.end())
                .putVarint(segment.messages());
        terms.write(out, first, segment.lastIndex());
        internal.write(out, first, segment.lastIndex());
        segment.sparseIndex.write(out);
        return out.toByteArray();
    }

    /**
     * Fills the segment, its terms and its internal entries from the summary at {@code from <= position < to}. Returns the
     * place of the runs, or null if the summary is corrupt; then the filled-in data is invalid.
     */
    static RunTable.@Nullable Region read(
            DiskFile file,
            long from,
            long to,
            Segment segment,
            TermIndex terms,
            InternalIndex internal,
            Checksum checksum)
            throws IOException {
        if (to - from < HEAD + Integer.BYTES || to - from > Integer.MAX_VALUE) {
            return null;
        }
        int length = (int) (to - from) - Integer.BYTES;
        // The fields before the runs take less than a quarter of the headers of the records.
        byte[] head = new byte[(int) Math.min(length, 1024 + segment.capacity / 4)];
        Rereads.confirmed(file, ByteBuffer.wrap(head), from);
        int rest = length - head.length;
        int restCrc = StateInFile.scan(file, from + head.length, rest, (bytes, count) -> {});
        ByteBuffer stored = Rereads.confirmed(file, from + length, Integer.BYTES);
        ByteBuffer in = ByteBuffer.wrap(head);
        boolean valid = in.getInt() == MAGIC
                && in.getInt() == to - from
                && in.getLong() == segment.sequence
                && stored.getInt(0) == Checksum.concat(checksum.of(head, 0, head.length), restCrc, rest)
                && decode(in, segment, terms, internal);
        return valid ? new RunTable.Region(file.name(), from + in.position(), length - in.position()) : null;
    }

    private static boolean decode(ByteBuffer in, Segment segment, TermIndex terms, InternalIndex internal) {
        try {
            long first = RunList.varint(in);
            long entries = RunList.varint(in);
            long end = RunList.varint(in);
            boolean fits = first > 0 && entries > 0 && first + entries > 0 && end <= segment.capacity;
            if (!fits || entries > (end - SegmentHeader.BYTES) / RecordFormat.HEADER_BYTES) {
                return false;
            }
            segment.restore(first, first + entries - 1, end);
            segment.countMessages(RunList.varint(in) - segment.messages());
            terms.read(in, first);
            internal.read(in, first);
            return segment.sparseIndex.read(in, entries, end);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return false; // the checksum matches, but the content is invalid
        }
    }
}
