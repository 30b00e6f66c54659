package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The record of missing bodies: the {@link SlotFile} {@value #NAME}. It is created in advance and rewritten in place, so it can be
 * written on a full disk. It is valid only while the directory's format number says so, which makes older releases refuse the directory.
 *
 * <pre>
 *  0  i64  index of a snapshot whose bodies were discarded, 0 = none
 *  8  i32  number of damaged files; for each: u16 length, name
 * </pre>
 */
final class DamageFile {
    static final String NAME = "repair-state";
    private static final int MAGIC = 0x52514D01;
    /** The names that fit into a slot. Verification finds the other files again. */
    private static final int MAX_FILES = 120;

    /** @param files segments and compacted files; a damaged summary counts as its segment */
    record Content(long discardedBefore, List<String> files) {
        static final Content EMPTY = new Content(0, List.of());
    }

    private final DiskDirectory disk;
    private final Checksum checksum;

    DamageFile(DiskDirectory disk, Checksum checksum) {
        this.disk = disk;
        this.checksum = checksum;
    }

    /** Returns the record, or null if no bodies are missing. A record that is itself damaged names no files. */
    @Nullable
    Content read() throws IOException {
        if (!DataDirectory.hasDamageFlag(disk)) {
            return null;
        }
        try (SlotFile file = open()) {
            if (file == null) {
                return Content.EMPTY;
            }
            byte[] bytes = file.content();
            WireReader in = new WireReader(NAME, bytes, 0, bytes.length);
            long discardedBefore = in.getLong();
            List<String> files = new ArrayList<>();
            for (int count = in.getInt(); count > 0; count--) {
                files.add(in.getShortString("file name"));
            }
            return new Content(discardedBefore, files);
        }
    }

    /** Whether the reads that precede a write succeed now. A failed write stops the node, which a failed read must not. */
    boolean isReadable() {
        try {
            DataDirectory.readFormat(disk, disk.list());
            return true;
        } catch (IOException stillFailing) {
            return false;
        }
    }

    /** Creates the file, unless it exists. */
    void allocate() throws IOException {
        if (isReadable() && !disk.list().contains(NAME)) {
            SlotFile.create(disk, NAME, MAGIC, checksum, encode(Content.EMPTY)).close();
        }
    }

    /** Durably replaces the record, and makes it valid. */
    void write(Content content) throws IOException {
        try (SlotFile file = open()) {
            if (file == null) {
                SlotFile.create(disk, NAME, MAGIC, checksum, encode(content)).close();
            } else {
                file.write(encode(content));
            }
        }
        DataDirectory.writeDamageFlag(disk, true);
    }

    /** Durably makes the record invalid. */
    void clear() throws IOException {
        DataDirectory.writeDamageFlag(disk, false);
    }

    /** Returns null if the file is missing or unreadable. Verification finds again what it has recorded. */
    private @Nullable SlotFile open() throws IOException {
        try {
            return disk.list().contains(NAME) ? SlotFile.open(disk, NAME, MAGIC, checksum) : null;
        } catch (CorruptLogException | WrongDirectoryException damaged) { // a flipped bit may look like a newer version
            return null;
        }
    }

    private static byte[] encode(Content content) {
        List<String> files =
                content.files().subList(0, Math.min(MAX_FILES, content.files().size()));
        WireWriter out = new WireWriter(64).putLong(content.discardedBefore()).putInt(files.size());
        files.forEach(out::putShortString);
        return out.toByteArray();
    }
}
