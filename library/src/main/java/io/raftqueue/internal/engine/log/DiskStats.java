package io.raftqueue.internal.engine.log;

/**
 * Disk space of the data directory as of the last check.
 *
 * @param usableBytes bytes that can still be written
 * @param watermarkBytes sends are rejected below this number of usable bytes
 */
public record DiskStats(long usableBytes, long watermarkBytes) {
    public boolean belowWatermark() {
        return usableBytes < watermarkBytes;
    }
}
