package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;

/**
 * The checksums of the blocks of one large record. The files have only a checksum for each whole record. These are
 * computed from a payload that is known to be intact and are kept in the {@link MetadataCache}, so that a part of the
 * record can be read and checked alone.
 *
 * <p>The last block also covers the remainder of the payload, so adjacent records never share a cell. Each checksum
 * includes the record's index, term and length, so it also checks the header and never matches a truncated entry.
 */
final class BlockChecksums {
    /** Records with a smaller payload are always read whole. */
    static final int MIN_RECORD_BYTES = 16 << 10;

    private final MetadataCache cache;
    private final Segment segment;
    private final long firstCell;
    private final int cellsPerBlock;
    private final int length;
    private final int seed;

    /**
     * @param cellsPerBlock the first cell of a block is its checksum; a second one is free for the caller
     */
    BlockChecksums(
            MetadataCache cache,
            Segment segment,
            long recordStart,
            int cellsPerBlock,
            long index,
            long term,
            int length) {
        this.cache = cache;
        this.segment = segment;
        this.firstCell = (recordStart + RecordFormat.HEADER_BYTES) / MetadataCache.CELL_BYTES;
        this.cellsPerBlock = cellsPerBlock;
        this.length = length;
        this.seed = Long.hashCode(((index * 0x9E3779B97F4A7C15L + term) * 0x9E3779B97F4A7C15L) + length);
    }

    /**
     * Records the checksums of a new log entry, so that not even its first scattered read is a whole one. It evicts
     * nothing, because most entries are never read from disk.
     */
    static void onAppend(MetadataCache cache, Segment segment, long recordStart, Entry entry) {
        int length = entry.payload().length;
        if (length >= MIN_RECORD_BYTES && cache.hasRoomFor(length)) {
            ofEntry(cache, segment, recordStart, entry).remember(entry.payload());
        }
    }

    static BlockChecksums ofEntry(MetadataCache cache, Segment segment, long recordStart, Entry entry) {
        return new BlockChecksums(cache, segment, recordStart, 1, entry.index(), entry.term(), entry.payload().length);
    }

    int blocks() {
        return length / (cellsPerBlock * MetadataCache.CELL_BYTES);
    }

    /** Returns the block that contains this position of the payload. */
    int blockAt(int position) {
        return Math.min(blocks() - 1, position / (cellsPerBlock * MetadataCache.CELL_BYTES));
    }

    /** Returns the position of a block in the payload, or the payload's length for the block after the last. */
    int start(int block) {
        return block == blocks() ? length : block * cellsPerBlock * MetadataCache.CELL_BYTES;
    }

    int[] newCells() {
        return new int[blocks() * cellsPerBlock];
    }

    /** Fills in the cells of the blocks {@code from <= block < to}, which are the content of {@code bytes}. */
    void compute(byte[] bytes, int from, int to, int[] cells) {
        for (int block = from; block < to; block++) {
            cells[block * cellsPerBlock] = checksum(bytes, start(block) - start(from), block);
        }
    }

    void remember(byte[] intactPayload) {
        int[] cells = newCells();
        compute(intactPayload, 0, blocks(), cells);
        remember(cells);
    }

    void remember(int[] cells) {
        cache.putCells(segment, firstCell, cells);
    }

    /** Returns the cells of the blocks {@code from <= block < to}. */
    int[] cells(int from, int to) {
        return cache.cells(segment, firstCell + (long) from * cellsPerBlock, (to - from) * cellsPerBlock);
    }

    /** Whether none of these checksums is unknown. */
    boolean areKnown(int[] cells) {
        for (int i = 0; i < cells.length; i += cellsPerBlock) {
            if (cells[i] == 0) {
                return false;
            }
        }
        return true;
    }

    /** Whether the blocks from {@code from} on, which are the content of {@code bytes}, have these checksums. */
    boolean match(byte[] bytes, int from, int[] cells) {
        for (int i = 0, block = from; i < cells.length; i += cellsPerBlock, block++) {
            if (cells[i] != checksum(bytes, start(block) - start(from), block)) {
                return false;
            }
        }
        return true;
    }

    private int checksum(byte[] bytes, int offset, int block) {
        int value = Checksum.plain(bytes, offset, start(block + 1) - start(block)) ^ seed;
        return value == 0 ? 1 : value;
    }
}
