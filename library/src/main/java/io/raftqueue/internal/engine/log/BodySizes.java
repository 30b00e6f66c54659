package io.raftqueue.internal.engine.log;

import java.util.Arrays;

/**
 * The sizes of some live bodies of a file, by powers of two. The index counts only how many messages of a file are released, and this
 * turns that count into bytes without reading the file again. Not thread-safe.
 */
final class BodySizes {
    private int[] counts = new int[0];
    private int[] largest = new int[0];
    private long totalBytes;

    void add(int bytes) {
        int bucket = Integer.SIZE - Integer.numberOfLeadingZeros(bytes);
        if (bucket >= counts.length) {
            counts = Arrays.copyOf(counts, bucket + 1);
            largest = Arrays.copyOf(largest, bucket + 1);
        }
        counts[bucket]++;
        largest[bucket] = Math.max(largest[bucket], bytes);
        totalBytes += bytes;
    }

    long totalBytes() {
        return totalBytes;
    }

    /** Returns the bytes that are certain to remain after this many messages of the file were released, whichever they are. */
    long bytesWithout(long released) {
        long bytes = totalBytes;
        long left = released;
        for (int bucket = counts.length - 1; bucket >= 0; bucket--) {
            long count = Math.min(left, counts[bucket]);
            bytes -= count * largest[bucket];
            left -= count;
        }
        return Math.max(0, bytes);
    }
}
