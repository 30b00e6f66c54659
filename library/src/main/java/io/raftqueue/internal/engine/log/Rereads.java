package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** A disk may fail a read or return wrong bytes although its file is intact, so one read never decides that a file is damaged. */
final class Rereads {
    /** Enough for two equal reads after one wrong one. */
    private static final int MAX_READS = 4;

    interface Read<T> {
        T run() throws IOException;
    }

    private Rereads() {}

    /** Runs a read that verifies its own checksums, and repeats it once if it fails. */
    static <T> T onFailure(Read<T> read) throws IOException {
        try {
            return read.run();
        } catch (DiskFullException noDescriptor) {
            throw noDescriptor; // it has waited for one already
        } catch (IOException | CorruptLogException unconfirmed) {
            return read.run();
        }
    }

    static ByteBuffer confirmed(DiskFile file, long position, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        confirmed(file, bytes, position);
        return bytes;
    }

    /** Fills the buffer with what two consecutive reads have returned. For metadata, which is often used apart from its checksum. */
    static void confirmed(DiskFile file, ByteBuffer target, long position) throws IOException {
        long previous = -1;
        for (int reads = 0; reads < MAX_READS; reads++) {
            long current = onFailure(() -> {
                file.readFully(target.duplicate(), position);
                var crc = new CRC32C();
                crc.update(target.duplicate());
                return crc.getValue();
            });
            if (current == previous) {
                target.position(target.limit());
                return;
            }
            previous = current;
        }
        throw new IOException("each read of " + file.name() + " at " + position + " returns different bytes");
    }
}
