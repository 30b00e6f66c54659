package io.raftqueue.internal.engine.replica;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.engine.log.DiskStats;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Measures the free disk space and checks that the log's files still exist, off the Raft thread, twice a second
 * if there are ticks. Any thread may read the result.
 */
final class DiskWatch {
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Debounces reports: at the watermark, every take or send may flip the state. */
    private static final long DEBOUNCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final SegmentedLog log;
    private final Executor background;
    private volatile DiskStats stats;
    private volatile long missingSpareBytes;
    private volatile long unusedActiveBytes;
    private volatile long spaceForMaintenance;
    private volatile boolean checking;
    private final AtomicLong checks = new AtomicLong();
    private long checkedAt;
    private boolean checked;
    private boolean reportedFull;
    private long fullAt;

    DiskWatch(SegmentedLog log, Executor background) {
        this.log = log;
        this.background = background;
        this.stats = log.disk();
    }

    void tick(long now) {
        if (!checking && (!checked || now - checkedAt >= CHECK_INTERVAL_NANOS)) {
            checked = true;
            checkedAt = now;
            checking = true;
            background.execute(() -> {
                try {
                    long unused = log.unusedActiveBytes(); // first, so that a new segment does not count twice
                    missingSpareBytes = log.missingSpareBytes();
                    unusedActiveBytes = missingSpareBytes < log.options().segmentBytes() ? unused : 0;
                    spaceForMaintenance = log.spaceForMaintenance();
                    stats = log.disk();
                    checks.incrementAndGet();
                    log.checkFiles();
                } finally {
                    checking = false;
                }
            });
        }
    }

    /**
     * Returns a message for operators, or null: once when the disk becomes nearly full, and once when it has recovered.
     * Called on the Raft thread.
     */
    @Nullable
    String pollReport(long now) {
        DiskStats disk = stats;
        boolean full = disk.belowWatermark();
        fullAt = full ? now : fullAt;
        if (full == reportedFull || (reportedFull && now - fullAt < DEBOUNCE_NANOS)) {
            return null;
        }
        reportedFull = !reportedFull;
        return reportedFull
                ? "disk nearly full: " + mebibytes(disk.usableBytes()) + " free, " + mebibytes(disk.watermarkBytes())
                        + " must stay free: free some space; sends are refused while the leader or a "
                        + "majority has too little"
                : ClusterEventLog.DISK_RECOVERED + ": " + mebibytes(disk.usableBytes()) + " free";
    }

    private static String mebibytes(long bytes) {
        return (bytes >> 20) + " MiB";
    }

    /** Returns the exception for callers of a node whose log cannot append. */
    StorageFullException diskFullException() {
        return new StorageFullException("not applied: the disk of this node is full (" + mebibytes(stats.usableBytes())
                + " free), so it is inactive until space is freed; try another node");
    }

    DiskStats stats() {
        return stats;
    }

    /** Returns what the log was about to allocate when {@link #stats} was measured. */
    long missingSpareBytes() {
        return missingSpareBytes;
    }

    /**
     * Returns {@link SegmentedLog#unusedActiveBytes} as of the last check, or 0 if no next segment was preallocated then. That one
     * was about to take as much from the free space.
     */
    long unusedActiveBytes() {
        return unusedActiveBytes;
    }

    /** Returns {@link SegmentedLog#spaceForMaintenance} as of the last check. */
    long spaceForMaintenance() {
        return spaceForMaintenance;
    }

    boolean isChecking() {
        return checking;
    }

    /** Returns how often {@link #stats} has been measured. */
    long checks() {
        return checks.get();
    }
}
