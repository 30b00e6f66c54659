package io.raftqueue.internal.engine.log;

import java.nio.ByteBuffer;

/**
 * Gives fuzzed bytes valid checksums and the fixed fields of their format. Without this a fuzzer exercises only the
 * checksum check; with it, the reader sees whatever a faulty writer or a checksum collision could produce.
 */
final class ChecksumFixups {
    static final Checksum FIXTURE_CHECKSUM = new Checksum(LogFixture.INCARNATION);

    private ChecksumFixups() {}

    static void segment(byte[] bytes, SegmentHeader.Kind kind, int recordsEnd) {
        if (bytes.length < SegmentHeader.BYTES) {
            return;
        }
        ByteBuffer b = ByteBuffer.wrap(bytes);
        long installedWith = b.getLong(48);
        b.put(SegmentHeader.encode(kind, 1, bytes.length, installedWith, LogFixture.INCARNATION, FIXTURE_CHECKSUM));
        records(bytes, SegmentHeader.BYTES, Math.min(recordsEnd, bytes.length));
    }

    private static void records(byte[] bytes, int from, int until) {
        ByteBuffer b = ByteBuffer.wrap(bytes);
        for (int at = from; until - at >= RecordFormat.HEADER_BYTES; ) {
            RecordFormat.Header header = RecordFormat.Header.read(b, at);
            if (!header.isPlausible(until - at)) {
                return;
            }
            byte[] payload = new byte[header.length()];
            b.get(at + RecordFormat.HEADER_BYTES, payload);
            byte[] head = new byte[RecordFormat.CHECKSUM_OFFSET];
            b.get(at, head);
            b.putInt(at + RecordFormat.CHECKSUM_OFFSET, FIXTURE_CHECKSUM.of(head, head.length, payload));
            at += RecordFormat.HEADER_BYTES + header.length();
        }
    }

    static void summary(byte[] bytes, int from, int until) {
        if (until - from < 20) {
            return;
        }
        ByteBuffer b = ByteBuffer.wrap(bytes);
        b.putInt(from, 0x52515801).putInt(from + 4, until - from).putLong(from + 8, 1);
        b.putInt(until - 4, FIXTURE_CHECKSUM.of(bytes, from, until - from - 4));
    }

    static void compacted(byte[] bytes) {
        if (bytes.length < SegmentHeader.BYTES + 20 + CompactedFile.FOOTER_BYTES) {
            return;
        }
        int summaryEnd = bytes.length - CompactedFile.FOOTER_BYTES;
        long start = ByteBuffer.wrap(bytes).getLong(summaryEnd);
        if (start < SegmentHeader.BYTES || start > summaryEnd - 20) {
            return;
        }
        summary(bytes, (int) start, summaryEnd);
        segment(bytes, SegmentHeader.Kind.COMPACTED, (int) start);
    }

    static void snapshot(byte[] bytes) {
        if (bytes.length < 80) {
            return;
        }
        ByteBuffer.wrap(bytes).putLong(0, 0x5251534E41500001L).putLong(8, bytes.length);
        ByteBuffer.wrap(bytes).putInt(bytes.length - 4, FIXTURE_CHECKSUM.of(bytes, 0, bytes.length - 4));
    }

    static void slots(byte[] bytes, int magic, Checksum checksum) {
        ByteBuffer b = ByteBuffer.wrap(bytes);
        for (int at = 0; at + 20 <= bytes.length; at += SlotFile.SLOT_BYTES) {
            int length = b.getInt(at + 12);
            if (length >= 0 && length <= SlotFile.SLOT_BYTES - 20 && at + 20 + length <= bytes.length) {
                b.putInt(at, magic);
                b.putInt(at + 16 + length, checksum.of(bytes, at, 16 + length));
            }
        }
    }

    /** Gives each frame that can still be located a valid checksum, as a malicious sender would. */
    static void frames(byte[] stream) {
        ByteBuffer b = ByteBuffer.wrap(stream);
        for (int at = TransferFormat.MAGIC_BYTES; at + TransferFormat.FRAME_HEADER_BYTES < stream.length; ) {
            int length = b.getInt(at + 1);
            int end = at + TransferFormat.FRAME_HEADER_BYTES + length;
            if (length < 0 || end < 0 || end + TransferFormat.FRAME_TRAILER_BYTES > stream.length) {
                return;
            }
            b.putInt(end, Checksum.UNSALTED.of(stream, at, end - at));
            at = end + TransferFormat.FRAME_TRAILER_BYTES;
        }
    }
}
