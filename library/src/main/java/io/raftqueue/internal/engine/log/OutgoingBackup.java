package io.raftqueue.internal.engine.log;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Streams the newest snapshot and its messages in {@link BackupFormat}, holding one chunk in memory. The log retains
 * the messages until this is closed.
 */
public final class OutgoingBackup implements AutoCloseable {
    private static final int CHUNK_BYTES = 512 << 10;

    private final OutgoingSnapshot snapshot;
    private byte @Nullable [] head;
    private long offset;
    private boolean aborted;

    private OutgoingBackup(OutgoingSnapshot snapshot, BackupOrigin origin) {
        this.snapshot = snapshot;
        this.head = BackupFormat.encodeHeader(origin);
    }

    /** Starts a backup of the newest snapshot, or returns null if there is none. */
    public static @Nullable OutgoingBackup begin(SegmentedLog log, BackupOrigin origin) {
        OutgoingSnapshot newest = log.openSnapshotSource(ignored -> List.of());
        return newest == null ? null : new OutgoingBackup(newest, origin);
    }

    /** Returns the next chunk, or an empty array at the end; see {@link #isIntact}. */
    public byte[] next() {
        byte[] first = head;
        if (first != null) {
            head = null;
            return first;
        }
        byte[] chunk = snapshot.read(offset, CHUNK_BYTES);
        aborted |= snapshot.isClosed();
        offset += chunk.length;
        return aborted ? new byte[0] : chunk;
    }

    /**
     * Whether the data read so far can still become a complete backup. False if the log could not retain the messages,
     * because its disk is nearly full or it was replaced by a newer snapshot from the leader.
     */
    public boolean isIntact() {
        return !aborted;
    }

    @Override
    public void close() {
        snapshot.close();
    }
}
