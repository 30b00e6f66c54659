package io.raftqueue.benchmark;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** Measurements interleaved with those of a baseline, so that machine load affects both equally. */
public final class InterleavedComparison {
    /** The number of measured rounds. */
    public static final int ROUNDS = Integer.getInteger("benchmark.rounds", 5);

    /** Three JVMs on two cores spend over half of their first minute compiling. */
    public static final long WARM_UP_NANOS = warmUpNanos(100);

    /** Takes each measurement once. */
    public interface Round {
        void run(InterleavedComparison comparison) throws Exception;
    }

    private record Pair(double measured, double baseline) {
        double ratio() {
            return measured / baseline;
        }
    }

    private final Map<String, List<Pair>> samples = new LinkedHashMap<>();

    private InterleavedComparison() {}

    /** Returns the duration of {@code -Dbenchmark.warm=SECONDS}. */
    public static long warmUpNanos(int defaultSeconds) {
        return TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.warm", defaultSeconds));
    }

    /** Runs warm-up rounds and discards their results. */
    public static void warmUp(Round round) throws Exception {
        for (long startNanos = System.nanoTime(); System.nanoTime() - startNanos < WARM_UP_NANOS; ) {
            round.run(new InterleavedComparison());
        }
    }

    /** Runs one warm-up round, then the measured rounds, and prints the medians. */
    public static void compareWith(String baseline, Round round) throws Exception {
        round.run(new InterleavedComparison());
        var comparison = new InterleavedComparison();
        for (int i = 0; i < ROUNDS; i++) {
            round.run(comparison);
        }
        comparison.samples.forEach((label, pairs) -> print(label, baseline, pairs));
    }

    private static void print(String label, String baseline, List<Pair> pairs) {
        System.out.printf(Locale.ROOT, "%-42s %,8.0f", label, median(pairs, Pair::measured));
        if (!Double.isNaN(pairs.get(0).baseline())) {
            System.out.printf(
                    Locale.ROOT,
                    "; %s %,8.0f: %.2f x (%.2f to %.2f)",
                    baseline,
                    median(pairs, Pair::baseline),
                    median(pairs, Pair::ratio),
                    pairs.stream().mapToDouble(Pair::ratio).min().orElseThrow(),
                    pairs.stream().mapToDouble(Pair::ratio).max().orElseThrow());
        }
        System.out.println();
    }

    /** @param baseline NaN if there is none */
    public void addSample(String label, double measured, double baseline) {
        samples.computeIfAbsent(label, name -> new ArrayList<>()).add(new Pair(measured, baseline));
    }

    public static double median(List<Double> values) {
        return median(values, Double::doubleValue);
    }

    private static <T> double median(List<T> all, ToDoubleFunction<T> metric) {
        return all.stream().mapToDouble(metric).sorted().toArray()[all.size() / 2];
    }
}
