package io.raftqueue;

import java.util.SortedMap;

/**
 * A cumulative latency histogram of an operation since the node started. The values never decrease.
 *
 * @param atMost the buckets in ascending order: maps an upper bound in seconds to the number of operations that took at
 *     most that long
 * @param count the total number of operations
 * @param seconds the sum of their durations
 */
public record Histogram(SortedMap<Double, Long> atMost, long count, double seconds) {}
