package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.ByteSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds bodies in a record of a {@link CompactedFile}. Such a record has no table of offsets, only a length before each
 * body. So each of its blocks has a mark beside its checksum: the slot and position of the first message that begins in
 * it, or 0 if that is unknown.
 */
final class CompactedRecord {
    static final int CELLS_PER_BLOCK = 2;

    /** Enough because a record ends with the message that reaches {@link CompactedFileWriter#RECORD_BYTES}. */
    private static final int POSITION_BITS = 17;

    private static final int MAX_POSITION = (1 << POSITION_BITS) - 1;
    private static final int MAX_SLOT = -1 >>> POSITION_BITS;

    private CompactedRecord() {}

    static void remember(BlockChecksums checksums, byte[] intactPayload) {
        int[] cells = checksums.newCells();
        checksums.compute(intactPayload, 0, checksums.blocks(), cells);
        ByteBuffer payload = ByteBuffer.wrap(intactPayload);
        int last = Math.min(MAX_POSITION, intactPayload.length - Integer.BYTES);
        int at = CompactedFile.RECORD_HEADER_BYTES;
        for (int slot = 0; slot <= MAX_SLOT && at > 0 && at <= last; slot++) {
            int mark = checksums.blockAt(at) * CELLS_PER_BLOCK + 1;
            if (cells[mark] == 0) {
                cells[mark] = slot << POSITION_BITS | at;
            }
            at += Integer.BYTES + payload.getInt(at);
        }
        checksums.remember(cells);
    }

    /** Returns the body in the slot, and the following ones that lie within the window. */
    static List<byte[]> bodies(byte[] payload, int slot, int window) {
        return bodies(ByteSource.of(payload), CompactedFile.RECORD_HEADER_BYTES, slot, window);
    }

    /** Like {@link #bodies(byte[], int, int)}, but begins at the nearest mark. */
    static List<byte[]> bodies(PartialRecord record, int slot, int window) {
        int[] cells = record.checksums.cells(0, record.checksums.blockAt(MAX_POSITION) + 1);
        int nearest = CompactedFile.RECORD_HEADER_BYTES;
        for (int i = 1; i < cells.length; i += CELLS_PER_BLOCK) {
            if (cells[i] != 0 && cells[i] >>> POSITION_BITS <= slot) {
                nearest = cells[i];
            }
        }
        int at = nearest & MAX_POSITION;
        record.load(at, Math.min(record.length(), at + window));
        return bodies(record, at, slot - (nearest >>> POSITION_BITS), window);
    }

    private static List<byte[]> bodies(ByteSource payload, int from, int skipped, int window) {
        int at = from;
        for (int i = 0; i < skipped; i++) {
            at = end(payload, at);
        }
        int start = at;
        List<byte[]> bodies = new ArrayList<>();
        do {
            int end = end(payload, at);
            if (!bodies.isEmpty() && end - start > window) {
                break;
            }
            bodies.add(payload.bytes(at + Integer.BYTES, end));
            at = end;
        } while (at < payload.length() && at - start < window && bodies.size() < BodyStore.MAX_BATCH_MESSAGES);
        return bodies;
    }

    /** Returns the position after the message whose length is at this position. */
    static int end(ByteSource payload, int at) {
        int remaining = payload.length() - at - Integer.BYTES;
        int length = remaining < 0 ? -1 : payload.intAt(at);
        if (length < 0 || length > remaining) {
            throw new IllegalArgumentException("no message at byte " + at + " of a record of " + payload.length());
        }
        return at + Integer.BYTES + length;
    }
}
