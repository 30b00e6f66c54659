package io.raftqueue.benchmark.server;

import static io.raftqueue.benchmark.InterleavedComparison.median;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** Collects a sample of each system in each round, and compares RaftQueue with the peer whose median is the best in each row. */
final class BestPeerTable {
    static final String OURS = "RaftQueue";

    /** @param unit is appended to each figure */
    record Row(String label, String unit, boolean higherIsBetter) {
        static Row rate(String label) {
            return new Row(label, "/s", true);
        }

        static Row cost(String label, String unit) {
            return new Row(label, unit, false);
        }
    }

    private final Map<Row, Map<String, List<Double>>> samples = new LinkedHashMap<>();

    void add(Row row, String system, double sample) {
        samples.computeIfAbsent(row, unused -> new LinkedHashMap<>())
                .computeIfAbsent(system, unused -> new ArrayList<>())
                .add(sample);
    }

    /** Prints the medians as a Markdown table, with the rows that these peers have. */
    void print(String peerHeading, List<String> peers) {
        System.out.printf("%n| Workload | %s | %s | Ratio | Ratio in single rounds | Best |%n", OURS, peerHeading);
        System.out.println("|---|---|---|---|---|---|");
        samples.forEach((row, bySystem) -> {
            if (bySystem.keySet().containsAll(peers)) {
                printRow(row, bySystem, peers);
            }
        });
    }

    private static void printRow(Row row, Map<String, List<Double>> bySystem, List<String> peers) {
        String best = peers.stream()
                .max(Comparator.comparingDouble(
                        system -> median(bySystem.get(system)) * (row.higherIsBetter() ? 1 : -1)))
                .orElseThrow();
        List<Double> ours = bySystem.get(OURS);
        List<Double> theirs = bySystem.get(best);
        DoubleSummaryStatistics ratios = IntStream.range(0, ours.size())
                .mapToDouble(round -> ours.get(round) / theirs.get(round))
                .summaryStatistics();
        System.out.printf(
                Locale.ROOT,
                "| %s | %s | %s | %.2f | %.2f to %.2f | %s |%n",
                row.label(),
                threeDigits(median(ours)) + row.unit(),
                threeDigits(median(theirs)) + row.unit(),
                median(ours) / median(theirs),
                ratios.getMin(),
                ratios.getMax(),
                best);
    }

    private static String threeDigits(double value) {
        BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(3));
        return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
    }
}
