package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.SegmentedLog;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits what the {@link LogCleaner} writes, so that it never takes the space that draining needs. A rewrite may free nothing for a long
 * time, because the old copies share their files with the backlog of another queue. Near the watermark, rewrites may therefore be only
 * about one segment ahead of what the log has freed. Beyond that, only those that cost next to nothing continue.
 *
 * <p>Owned by the Raft thread, except for {@link #spend}.
 */
final class RewriteBudget {
    /** Rewrites may be ahead by this part of the watermark, if that is more than a segment. Compacted files are larger than segments. */
    private static final int WATERMARK_DIVISOR = 4;

    /** The watermark of a member with a smaller disk than the leader's is by default still this part of the log. */
    private static final int LOG_DIVISOR = 20;

    /** Cheap rewrites may together take this part of the free space, including what the log has preallocated. */
    private static final int CHEAP_DIVISOR = 4;

    private final SegmentedLog log;
    private final DiskWatch disk;
    private final LeaderDiskSpace diskSpace;
    private final AtomicLong spent = new AtomicLong();

    /** The bytes that were rewritten near the watermark, and that the log has not freed since. */
    private long ahead;

    /** The bytes that were rewritten since the free space was measured. */
    private long unmeasured;

    private long reclaimed;
    private long checks;

    RewriteBudget(SegmentedLog log, DiskWatch disk, LeaderDiskSpace diskSpace) {
        this.log = log;
        this.disk = disk;
        this.diskSpace = diskSpace;
    }

    /** Counts the bodies of a rewrite. Thread-safe. */
    void spend(long bytes) {
        spent.addAndGet(bytes);
    }

    /** Forgets the latest rewrite, which has failed. The log would never free its bytes. */
    void refund() {
        spent.set(0);
    }

    /** Returns how many bytes may be rewritten now, whatever they free. It is not positive if only cheap rewrites may continue. */
    long available() {
        long written = spent.getAndSet(0);
        long freed = log.reclaimedBytes() - reclaimed;
        reclaimed += freed;
        unmeasured = written + (checks == disk.checks() ? unmeasured : 0);
        checks = disk.checks();
        // Small queues should still send afterwards: one segment is allocated at once, and another is left for the
        // entries of consumers.
        long plenty = diskSpace.aboveWatermark() - 2L * log.options().segmentBytes() - maxAhead();
        ahead = plenty > 0 ? 0 : Math.max(0, ahead + written - freed);
        long allowed = Math.max(plenty, Math.min(maxAhead() - ahead, log.maxSmallEntryBytes() / 4));
        return Math.min(allowed, disk.spaceForMaintenance() - unmeasured);
    }

    /**
     * Returns how many times its own size a rewrite must free to be cheap. If all the log were garbage, such rewrites would still take only
     * a small part of the free space. They are needed to free a drained disk on which a few old messages pin everything.
     */
    long gainOfCheapRewrite() {
        long logBytes = log.sizeInBytes();
        long free = disk.stats().usableBytes() + log.unusedActiveBytes() + log.diskBytes() - logBytes;
        return 1 + logBytes / Math.max(1, Math.min(maxAhead() / 2, free / CHEAP_DIVISOR));
    }

    private long maxAhead() {
        long watermark = Math.min(disk.stats().watermarkBytes(), log.sizeInBytes() / LOG_DIVISOR);
        return Math.max(log.options().segmentBytes(), watermark / WATERMARK_DIVISOR);
    }
}
