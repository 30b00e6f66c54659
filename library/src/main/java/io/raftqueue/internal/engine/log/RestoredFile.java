package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The marker file {@value #NAME}: other nodes may have newer data of this cluster than this directory, so ids must
 * resume far above any that it knows. Operators create it, empty, when they restore a backup; so does
 * {@link DataDirectory#beginGeneration}. The next start records its term in it.
 */
final class RestoredFile {
    static final String NAME = "restored";

    private RestoredFile() {}

    /** Durably creates the marker, replacing one that holds the term of an earlier start. */
    static void create(DiskDirectory disk) throws IOException {
        String temporary = NAME + DataDirectory.TEMPORARY;
        disk.delete(temporary);
        try (DiskFile file = disk.create(temporary)) {
            file.force();
        }
        disk.rename(temporary, NAME);
        disk.sync();
    }

    /**
     * Returns the term of the first start with this marker, recording {@code term} if there is none yet. Returns -1
     * without a marker.
     */
    static long firstTerm(DiskDirectory disk, long term) throws IOException {
        if (!disk.list().contains(NAME)) {
            return -1;
        }
        try (DiskFile file = disk.open(NAME)) {
            ByteBuffer buffer = ByteBuffer.allocate(Long.BYTES);
            if (file.size() == Long.BYTES) {
                Rereads.confirmed(file, buffer, 0);
                return Math.min(buffer.getLong(0), term);
            }
            file.writeFully(buffer.putLong(term).flip(), 0);
            return term;
        } catch (IOException e) {
            return term; // it may belong to another user, or the disk is full: then each start counts as the first
        }
    }
}
