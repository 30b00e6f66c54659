package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * The first 64 bytes of a segment file. They are fsynced before the file is renamed to {@code log-<sequence>.seg} or
 * {@code carried-<sequence>.seg}:
 *
 * <pre>
 *  0  8    "RQLOGSEG"
 *  8  i32  version, 1
 * 12  i32  kind: 0 = log, 1 = compacted
 * 16  16   incarnation of the directory
 * 32  i64  sequence number, as in the name
 * 40  i64  size of the file
 * 48  i64  index of the snapshot it was installed with, 0 = none
 * 56  i32  0
 * 60  u32  CRC-32C of the incarnation and bytes 0 to 59
 * 64  …    records, then zeros (log) or a {@link SegmentSummary} (compacted)
 * </pre>
 */
final class SegmentHeader {
    static final int BYTES = 64;

    private static final long MAGIC = 0x52514C4F47534547L;
    private static final int VERSION = 1;
    private static final int CHECKSUM_OFFSET = 60;
    private static final String SUFFIX = ".seg";
    private static final int DIGITS = 12;

    public enum Kind {
        /** Entries of the Raft log. The index of a record is the Raft index. */
        LOG("log-", 0),
        /** Bodies that were copied out of the log: see {@link CompactedFile}. Records are numbered from 1. */
        COMPACTED("carried-", 1);

        private final String prefix;
        private final int code;

        Kind(String prefix, int code) {
            this.prefix = prefix;
            this.code = code;
        }
    }

    private SegmentHeader() {}

    static String fileName(long sequence) {
        return fileName(Kind.LOG, sequence);
    }

    static String fileName(Kind kind, long sequence) {
        String digits = Long.toString(sequence);
        return kind.prefix + "0".repeat(Math.max(0, DIGITS - digits.length())) + digits + SUFFIX;
    }

    /** Returns the sequence number in a name, or -1 if it is not a log segment's name. */
    static long sequenceOf(String name) {
        return sequenceOf(Kind.LOG, name, SUFFIX);
    }

    /** Returns the sequence number in a name, or -1 if the name is not of this kind or has another suffix. */
    static long sequenceOf(Kind kind, String name, String suffix) {
        if (!name.startsWith(kind.prefix) || !name.endsWith(suffix)) {
            return -1;
        }
        String digits = name.substring(kind.prefix.length(), name.length() - suffix.length());
        if (digits.length() < DIGITS || digits.length() > 18 || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            return -1;
        }
        return Long.parseLong(digits);
    }

    static ByteBuffer encode(
            Kind kind, long sequence, long capacity, long installedWith, UUID incarnation, Checksum checksum) {
        ByteBuffer b = ByteBuffer.allocate(BYTES);
        b.putLong(MAGIC)
                .putInt(VERSION)
                .putInt(kind.code)
                .putLong(incarnation.getMostSignificantBits())
                .putLong(incarnation.getLeastSignificantBits())
                .putLong(sequence)
                .putLong(capacity)
                .putLong(installedWith);
        b.putInt(CHECKSUM_OFFSET, checksum.of(b.array(), 0, CHECKSUM_OFFSET));
        return b.clear();
    }

    /**
     * The fields of a valid header.
     *
     * @param capacity size of the file
     * @param installedWith index of the snapshot with which it was installed, or 0
     */
    record Validated(long capacity, long installedWith) {}

    static Validated check(Kind kind, DiskDirectory disk, DiskFile file, UUID incarnation, Checksum checksum)
            throws IOException {
        long size = file.size();
        if (size < BYTES) {
            throw corruption(disk, file, 0, "it has " + size + " bytes, fewer than a segment's header");
        }
        ByteBuffer b = ByteBuffer.allocate(BYTES);
        Rereads.confirmed(file, b, 0);
        if (b.getLong(0) != MAGIC) {
            throw corruption(disk, file, 0, "it does not begin as a segment does");
        }
        if (b.getInt(8) > VERSION && !isIntactExceptForVersion(b, checksum)) {
            throw new WrongDirectoryException(disk.path() + "/" + file.name() + " has segment format " + b.getInt(8)
                    + ", this release reads up to " + VERSION + ": start the release that wrote it, or a newer one");
        }
        UUID owner = new UUID(b.getLong(16), b.getLong(24));
        if (!owner.equals(incarnation)) {
            throw corruption(disk, file, 16, "it belongs to data directory " + owner + ", this one is " + incarnation);
        }
        if (b.getInt(CHECKSUM_OFFSET) != checksum.of(b.array(), 0, CHECKSUM_OFFSET)) {
            throw corruption(disk, file, 0, "the checksum of its header does not match");
        }
        if (b.getInt(12) != kind.code || b.getLong(32) != sequenceOf(kind, file.name(), SUFFIX)) {
            throw corruption(
                    disk,
                    file,
                    32,
                    "it was written as "
                            + fileName(b.getInt(12) == Kind.COMPACTED.code ? Kind.COMPACTED : Kind.LOG, b.getLong(32))
                            + ": files were swapped");
        }
        if (b.getLong(40) != size) {
            throw corruption(disk, file, 40, "it was made with " + b.getLong(40) + " bytes and has " + size);
        }
        return new Validated(size, b.getLong(48));
    }

    /** Tells a damaged version from that of a newer release, whose checksum would cover the newer version. */
    private static boolean isIntactExceptForVersion(ByteBuffer header, Checksum checksum) {
        byte[] corrected = new byte[BYTES];
        header.get(0, corrected);
        ByteBuffer.wrap(corrected).putInt(8, VERSION);
        return header.getInt(CHECKSUM_OFFSET) == checksum.of(corrected, 0, CHECKSUM_OFFSET);
    }

    private static CorruptLogException corruption(DiskDirectory disk, DiskFile file, long offset, String reason) {
        return new CorruptLogException(disk, file.name(), offset, reason);
    }
}
