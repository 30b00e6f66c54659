package io.raftqueue.benchmark.server;

import java.util.stream.LongStream;

/**
 * The times from the sends of messages to the starts of their handlers.
 *
 * @param p99Micros NaN for fewer than {@link #SAMPLES_FOR_P99} samples
 */
record Latency(int samples, double p50Micros, double p99Micros) {
    /** With fewer samples, the 99th percentile is one of the few slowest, and mostly chance. */
    static final int SAMPLES_FOR_P99 = 1_000;

    static Latency of(LongStream nanos) {
        long[] sorted = nanos.sorted().toArray();
        return new Latency(
                sorted.length,
                sorted[sorted.length / 2] / 1e3,
                sorted.length < SAMPLES_FOR_P99 ? Double.NaN : sorted[sorted.length * 99 / 100] / 1e3);
    }

    /** Formats the latency as one line for {@link #parse}. */
    String line() {
        return samples + " " + p50Micros + " " + p99Micros;
    }

    static Latency parse(String line) {
        String[] words = line.split(" ");
        return new Latency(Integer.parseInt(words[0]), Double.parseDouble(words[1]), Double.parseDouble(words[2]));
    }
}
