package io.raftqueue.benchmark;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** Measurements interleaved with those of a baseline, so that machine load affects both equally. */
public final class Turns {
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.warm", 60));
    private static final int ROUNDS = Integer.getInteger("benchmark.rounds", 5);

    /** Takes each measurement once. */
    public interface Round {
        void run(Turns turns) throws Exception;
    }

    private record Pair(double own, double other) {
        double ratio() {
            return own / other;
        }
    }

    private final Map<String, List<Pair>> figures = new LinkedHashMap<>();

    private Turns() {}

    /** Runs warm-up rounds and discards their results. */
    public static void warmUp(Round round) throws Exception {
        for (long began = System.nanoTime(); System.nanoTime() - began < WARM_UP_NANOS; ) {
            round.run(new Turns());
        }
    }

    /** Runs one warm-up round, then the measured rounds, and prints the medians. */
    public static void beside(String other, Round round) throws Exception {
        round.run(new Turns());
        var turns = new Turns();
        for (int i = 0; i < ROUNDS; i++) {
            round.run(turns);
        }
        turns.figures.forEach((what, pairs) -> System.out.printf(
                Locale.ROOT,
                "%-32s %,8.0f; %s %,8.0f: %.2f x (%.2f to %.2f)%n",
                what,
                median(pairs, Pair::own),
                other,
                median(pairs, Pair::other),
                median(pairs, Pair::ratio),
                pairs.stream().mapToDouble(Pair::ratio).min().orElseThrow(),
                pairs.stream().mapToDouble(Pair::ratio).max().orElseThrow()));
    }

    public void note(String what, double own, double other) {
        figures.computeIfAbsent(what, name -> new ArrayList<>()).add(new Pair(own, other));
    }

    public static <T> double median(List<T> all, ToDoubleFunction<T> figure) {
        return all.stream().mapToDouble(figure).sorted().toArray()[all.size() / 2];
    }
}
