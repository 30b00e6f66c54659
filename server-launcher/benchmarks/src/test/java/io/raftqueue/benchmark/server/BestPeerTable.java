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

/** Collects a sample of each system in each round, and compares RaftQueue with the best variant of each peer in each row. */
final class BestPeerTable {
    static final String OURS = "RaftQueue";

    private static final String NO_FIGURE = "-";

    /** @param unit is appended to each figure */
    record Row(String label, String unit, boolean higherIsBetter) {
        static Row rate(String label) {
            return new Row(label, "/s", true);
        }

        static Row cost(String label, String unit) {
            return new Row(label, unit, false);
        }
    }

    /** @param variants the systems of which each row shows the one with the best median */
    record Peer(String heading, List<String> variants) {
        static Peer of(String system) {
            return new Peer(system, List.of(system));
        }
    }

    private final Map<Row, Map<String, List<Double>>> samples = new LinkedHashMap<>();

    /** @param sample NaN if the round has none; the system then has no figure in this row */
    void add(Row row, String system, double sample) {
        samples.computeIfAbsent(row, unused -> new LinkedHashMap<>())
                .computeIfAbsent(system, unused -> new ArrayList<>())
                .add(sample);
    }

    /** Prints the medians as a Markdown table. A ratio is RaftQueue's figure divided by the peer's. */
    void print(String title, List<Peer> peers) {
        List<String> headings = new ArrayList<>(List.of(title, OURS));
        peers.forEach(peer -> headings.addAll(List.of(peer.heading(), "Ratio (in single rounds)")));
        System.out.println();
        printLine(headings);
        System.out.println("|---".repeat(headings.size()) + "|");
        for (Row row : samples.keySet()) {
            List<Double> ours = samplesOf(row, OURS);
            List<String> cells = new ArrayList<>(List.of(row.label(), figure(row, ours)));
            for (Peer peer : peers) {
                String best = bestVariant(row, peer);
                List<Double> theirs = samplesOf(row, best);
                boolean namesVariant = peer.variants().size() > 1 && !theirs.isEmpty();
                cells.add(figure(row, theirs) + (namesVariant ? " (" + best + ")" : ""));
                cells.add(ratio(ours, theirs));
            }
            printLine(cells);
        }
    }

    /** Returns a sample for each round, or none. */
    private List<Double> samplesOf(Row row, String system) {
        List<Double> all = samples.get(row).getOrDefault(system, List.of());
        return all.contains(Double.NaN) ? List.of() : all;
    }

    private String bestVariant(Row row, Peer peer) {
        return peer.variants().stream()
                .filter(system -> !samplesOf(row, system).isEmpty())
                .max(Comparator.comparingDouble(
                        system -> median(samplesOf(row, system)) * (row.higherIsBetter() ? 1 : -1)))
                .orElse(peer.variants().get(0));
    }

    private static String figure(Row row, List<Double> samples) {
        if (samples.isEmpty()) {
            return NO_FIGURE;
        }
        BigDecimal rounded = BigDecimal.valueOf(median(samples)).round(new MathContext(3));
        return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded) + row.unit();
    }

    private static String ratio(List<Double> ours, List<Double> theirs) {
        if (ours.isEmpty() || theirs.isEmpty()) {
            return NO_FIGURE;
        }
        DoubleSummaryStatistics ratios = IntStream.range(0, ours.size())
                .mapToDouble(round -> ours.get(round) / theirs.get(round))
                .summaryStatistics();
        return String.format(
                Locale.ROOT, "%.2f (%.2f to %.2f)", median(ours) / median(theirs), ratios.getMin(), ratios.getMax());
    }

    private static void printLine(List<String> cells) {
        System.out.println("| " + String.join(" | ", cells) + " |");
    }
}
