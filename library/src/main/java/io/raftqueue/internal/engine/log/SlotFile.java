package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A small record that is replaced atomically. The file has two slots of 4096 bytes:
 *
 * <pre>
 *  0  i32  magic of the record's kind, its version in the last byte
 *  4  i64  write sequence number
 * 12  i32  length n
 * 16  n    content
 * 16+n u32 CRC-32C of the incarnation and the bytes before
 * </pre>
 *
 * A write goes to one slot and is valid once fsynced. The record is then copied to the other slot without an fsync. A
 * torn write therefore leaves the previous record, and a stopped node survives corruption of one slot.
 */
final class SlotFile implements AutoCloseable {
    static final int SLOT_BYTES = 4096;
    private static final int HEADER_BYTES = 16;

    private final DiskFile file;
    private final int magic;
    private final Checksum checksum;
    private long sequence;
    private int primary;
    private byte[] content;

    private SlotFile(DiskFile file, int magic, Checksum checksum, long sequence, int primary, byte[] content) {
        this.file = file;
        this.magic = magic;
        this.checksum = checksum;
        this.sequence = sequence;
        this.primary = primary;
        this.content = content;
    }

    /** Durably creates the file with its first record. */
    static SlotFile create(DiskDirectory disk, String name, int magic, Checksum checksum, byte[] content)
            throws IOException {
        String temporary = name + DataDirectory.TEMPORARY;
        disk.delete(temporary);
        try (DiskFile file = disk.create(temporary)) {
            ByteBuffer both = ByteBuffer.allocate(2 * SLOT_BYTES);
            both.put(encode(magic, 1, content, checksum));
            both.position(SLOT_BYTES).put(encode(magic, 1, content, checksum));
            file.writeFully(both.clear(), 0);
            file.force();
        }
        disk.rename(temporary, name);
        disk.sync();
        return new SlotFile(disk.open(name), magic, checksum, 1, 0, content);
    }

    static SlotFile open(DiskDirectory disk, String name, int magic, Checksum checksum) throws IOException {
        DiskFile file = disk.open(name);
        boolean opened = false;
        try {
            int size = (int) Math.min(2 * SLOT_BYTES, file.size());
            ByteBuffer both = ByteBuffer.allocate(2 * SLOT_BYTES);
            both.limit(size);
            Rereads.confirmed(file, both, 0);
            both.clear();
            SlotFile best = null;
            for (int slot = 0; slot < 2; slot++) {
                // A newer release's checksum covers its own version, so a match with this one's reveals a damaged
                // version.
                byte[] corrected = ByteBuffer.wrap(both.array().clone())
                        .putInt(slot * SLOT_BYTES, magic)
                        .array();
                if (decode(file, corrected, slot, magic, checksum) == null) {
                    rejectNewerFormat(disk, name, both.getInt(slot * SLOT_BYTES), magic);
                }
                SlotFile found = decode(file, both.array(), slot, magic, checksum);
                if (found != null && (best == null || found.sequence > best.sequence)) {
                    best = found;
                }
            }
            if (best == null) {
                throw new CorruptLogException(disk, name, 0, "neither of its two copies can be read");
            }
            // This copy may exist only in the page cache. If its fsync failed, only a new write makes it durable.
            best.put(best.sequence, best.content, best.primary);
            opened = true;
            return best;
        } finally {
            if (!opened) {
                file.close();
            }
        }
    }

    private static void rejectNewerFormat(DiskDirectory disk, String name, int found, int magic) {
        if ((found & ~0xFF) == (magic & ~0xFF) && (found & 0xFF) > (magic & 0xFF)) {
            throw new WrongDirectoryException(disk.path() + "/" + name + " has format " + (found & 0xFF)
                    + ", this release reads up to " + (magic & 0xFF)
                    + ": start the release that wrote it, or a newer one");
        }
    }

    private static @Nullable SlotFile decode(DiskFile file, byte[] bytes, int slot, int magic, Checksum checksum) {
        ByteBuffer both = ByteBuffer.wrap(bytes);
        int at = slot * SLOT_BYTES;
        int length = both.getInt(at + 12);
        if (both.getInt(at) != magic || length < 0 || length > SLOT_BYTES - HEADER_BYTES - 4) {
            return null;
        }
        if (both.getInt(at + HEADER_BYTES + length) != checksum.of(bytes, at, HEADER_BYTES + length)) {
            return null;
        }
        byte[] content = Arrays.copyOfRange(bytes, at + HEADER_BYTES, at + HEADER_BYTES + length);
        return new SlotFile(file, magic, checksum, both.getLong(at + 4), slot, content);
    }

    private static byte[] encode(int magic, long sequence, byte[] content, Checksum checksum) {
        if (content.length > SLOT_BYTES - HEADER_BYTES - 4) {
            throw new IllegalArgumentException("a record of " + content.length + " bytes does not fit into its slot");
        }
        ByteBuffer b = ByteBuffer.allocate(HEADER_BYTES + content.length + 4);
        b.putInt(magic).putLong(sequence).putInt(content.length).put(content);
        b.putInt(checksum.of(b.array(), 0, HEADER_BYTES + content.length));
        return b.array();
    }

    byte[] content() {
        return content.clone();
    }

    /** Durably replaces the record. */
    void write(byte[] newContent) throws IOException {
        put(sequence + 1, newContent.clone(), 1 - primary);
    }

    /** Writes and fsyncs one copy, then writes the other. */
    private void put(long newSequence, byte[] newContent, int target) throws IOException {
        byte[] slot = encode(magic, newSequence, newContent, checksum);
        file.writeFully(ByteBuffer.wrap(slot), (long) target * SLOT_BYTES);
        file.force();
        sequence = newSequence;
        primary = target;
        content = newContent;
        file.writeFully(ByteBuffer.wrap(slot), (1L - target) * SLOT_BYTES);
    }

    @Override
    public void close() {
        file.close();
    }
}
