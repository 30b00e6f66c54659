package io.raftqueue.internal.log;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Streams the newest snapshot and its messages in {@link BackupFormat}, holding one chunk in memory. The log retains
 * the messages until this is closed.
 */
public final class OutgoingBackup implements AutoCloseable {
    private static final int PIECE = 512 << 10;

    private final OutgoingSnapshot snapshot;
    private byte @Nullable [] head;
    private long offset;
    private boolean cutOff;

    private OutgoingBackup(OutgoingSnapshot snapshot, BackupOrigin origin) {
        this.snapshot = snapshot;
        this.head = BackupFormat.head(origin);
    }

    /** Starts a backup of the newest snapshot, or returns null if there is none. */
    public static @Nullable OutgoingBackup begin(SegmentedLog log, BackupOrigin origin) {
        OutgoingSnapshot newest = log.openSnapshotSource(ofAnybody -> List.of());
        return newest == null ? null : new OutgoingBackup(newest, origin);
    }

    /** Returns the next chunk, or an empty array at the end; see {@link #isIntact}. */
    public byte[] next() {
        byte[] first = head;
        if (first != null) {
            head = null;
            return first;
        }
        byte[] piece = snapshot.read(offset, PIECE);
        cutOff |= snapshot.isClosed();
        offset += piece.length;
        return cutOff ? new byte[0] : piece;
    }

    /**
     * Whether the data read so far can still become a complete backup. False if the log could not retain the messages,
     * because its disk is nearly full or it was replaced by a newer snapshot from the leader.
     */
    public boolean isWhole() {
        return !cutOff;
    }

    @Override
    public void close() {
        snapshot.close();
    }
}
