package io.raftqueue.internal.replica;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.log.DiskFigures;
import io.raftqueue.internal.log.SegmentedLog;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Measures the free disk space twice a second, off the Raft thread. Any thread may read the result. */
final class DiskWatch {
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Debounces reports: at the watermark, every take or send may flip the state. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final SegmentedLog log;
    private final Executor background;
    private volatile DiskFigures figures;
    private volatile boolean looking;
    private long lookedAt;
    private boolean looked;
    private boolean toldFull;
    private long fullAt;

    DiskWatch(SegmentedLog log, Executor background) {
        this.log = log;
        this.background = background;
        this.figures = log.disk();
    }

    void tick(long now) {
        if (!looking && (!looked || now - lookedAt >= LOOK_NANOS)) {
            looked = true;
            lookedAt = now;
            looking = true;
            background.execute(() -> {
                try {
                    figures = log.disk();
                } finally {
                    looking = false;
                }
            });
        }
    }

    /**
     * Returns a message for operators, or null: once when the disk becomes nearly full, and once when it has recovered.
     * Called on the Raft thread.
     */
    @Nullable
    String news(long now) {
        DiskFigures disk = figures;
        boolean full = disk.belowWatermark();
        fullAt = full ? now : fullAt;
        if (full == toldFull || (toldFull && now - fullAt < QUIET_NANOS)) {
            return null;
        }
        toldFull = !toldFull;
        return toldFull
                ? "disk nearly full: " + mebibytes(disk.usableBytes()) + " free, " + mebibytes(disk.watermarkBytes())
                        + " must stay free: free some space; sends are refused while the leader or a "
                        + "majority has too little"
                : "the disk has enough space again: " + mebibytes(disk.usableBytes()) + " free";
    }

    private static String mebibytes(long bytes) {
        return (bytes >> 20) + " MiB";
    }

    /** Returns the exception for callers of a node whose log cannot append. */
    StorageFullException refusal() {
        return new StorageFullException(
                "not applied: the disk of this node is full (" + mebibytes(figures.usableBytes())
                        + " free), so it is inactive until space is freed; try another node");
    }

    DiskFigures figures() {
        return figures;
    }
}
