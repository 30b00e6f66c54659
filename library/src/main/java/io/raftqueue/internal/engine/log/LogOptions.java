package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.heap.MemoryLimits;

/**
 * Configuration of the log.
 *
 * @param segmentBytes size of a segment file (default 17 MiB, which is enough for the largest batch of 16 MiB)
 * @param tailCacheBytes memory for the newest entries, so that they need not be read from disk (default 32 MiB)
 * @param metadataCacheBytes memory for the {@link MetadataCache} (default: see {@link MemoryLimits#logMetadataCache})
 * @param retainedBytes maximum bytes of log retained only for lagging members; never more than half of the free space,
 *     and nothing below the watermark (default 4 GiB)
 * @param watermarkBytes sends are rejected below this number of free bytes, or below the share if that is less (default
 *     1 GiB)
 * @param watermarkShare the watermark as a fraction of the disk (default 0.05)
 * @param fsync false may lose acknowledged messages in a power loss: for tests and benchmarks only
 */
public record LogOptions(
        int segmentBytes,
        long tailCacheBytes,
        long metadataCacheBytes,
        long retainedBytes,
        long watermarkBytes,
        double watermarkShare,
        boolean fsync) {
    private static final int MIN_SEGMENT_BYTES = 4096;

    public LogOptions {
        if (segmentBytes < MIN_SEGMENT_BYTES) {
            throw new IllegalArgumentException(
                    "segmentBytes is " + segmentBytes + ", must be at least " + MIN_SEGMENT_BYTES);
        }
        if (tailCacheBytes < 0
                || metadataCacheBytes < 0
                || retainedBytes < 0
                || watermarkBytes < 0
                || !(watermarkShare >= 0 && watermarkShare < 1)) {
            throw new IllegalArgumentException("sizes must not be negative, the share must be in 0 to 1");
        }
    }

    public static LogOptions defaults() {
        return new LogOptions(
                17 << 20, 32L << 20, MemoryLimits.ofThisProcess().logMetadataCache(), 4L << 30, 1L << 30, 0.05, true);
    }

    /** Returns the watermark in bytes, for a disk of this size. */
    long watermarkOf(long deviceBytes) {
        return Math.min(watermarkBytes, (long) (deviceBytes * watermarkShare));
    }

    public LogOptions withSegmentBytes(int bytes) {
        return new LogOptions(
                bytes, tailCacheBytes, metadataCacheBytes, retainedBytes, watermarkBytes, watermarkShare, fsync);
    }

    public LogOptions withTailCacheBytes(long bytes) {
        return new LogOptions(
                segmentBytes, bytes, metadataCacheBytes, retainedBytes, watermarkBytes, watermarkShare, fsync);
    }

    LogOptions withMetadataCacheBytes(long bytes) {
        return new LogOptions(
                segmentBytes, tailCacheBytes, bytes, retainedBytes, watermarkBytes, watermarkShare, fsync);
    }

    public LogOptions withRetainedBytes(long bytes) {
        return new LogOptions(
                segmentBytes, tailCacheBytes, metadataCacheBytes, bytes, watermarkBytes, watermarkShare, fsync);
    }

    public LogOptions withWatermark(long bytes, double share) {
        return new LogOptions(segmentBytes, tailCacheBytes, metadataCacheBytes, retainedBytes, bytes, share, fsync);
    }

    public LogOptions withFsync(boolean on) {
        return new LogOptions(
                segmentBytes, tailCacheBytes, metadataCacheBytes, retainedBytes, watermarkBytes, watermarkShare, on);
    }
}
