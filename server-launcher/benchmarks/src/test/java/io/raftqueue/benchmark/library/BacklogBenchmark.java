package io.raftqueue.benchmark.library;

import static io.raftqueue.benchmark.InterleavedComparison.median;

import io.raftqueue.benchmark.Load;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the cost of a long backlog. Two three-node clusters, each in its own 512 MB JVM, are measured alternately:
 * one with an empty queue and one with a backlog. In each round both send and then both take, so the first takes its
 * newest messages and the second its oldest.
 *
 * <pre>.ci/test BacklogBenchmark -Dbacklog.messages=10000000</pre>
 */
@Tag("benchmark")
final class BacklogBenchmark {
    private static final int ROUNDS = Integer.getInteger("benchmark.rounds", 7);
    private static final long BACKLOG = Long.getLong("backlog.messages", 1_000_000);
    private static final int COUNT = Integer.getInteger("benchmark.count", 100_000);
    private static final int WINDOW = Integer.getInteger("benchmark.window", 64);
    private static final int BYTES = Integer.getInteger("backlog.bytes", 100);
    private static final int BATCH = Integer.getInteger("backlog.batch", 100);

    @TempDir
    Path directory;

    @Test
    void ratesAgainstAnEmptyQueue() throws Exception {
        try (ClusterProcess empty = ClusterProcess.cluster(directory.resolve("empty"), FreePorts.of(3));
                ClusterProcess full = ClusterProcess.cluster(directory.resolve("full"), FreePorts.of(3))) {
            String send = "send " + COUNT + " " + WINDOW + " " + BYTES;
            String take = "take " + COUNT + " " + WINDOW;
            for (ClusterProcess cluster : List.of(empty, full)) { // JIT warm-up
                cluster.load(send);
                cluster.load(take);
            }
            System.out.printf("filled: %s%n", full.load("fill " + BACKLOG + " " + BATCH + " " + BYTES));
            System.out.printf("heap in use: empty %s MB, full %s MB%n", empty.request("heap"), full.request("heap"));
            List<Double> sends = new ArrayList<>();
            List<Double> takes = new ArrayList<>();
            double gap = 0;
            double emptyGap = 0;
            for (int round = 0; round < ROUNDS; round++) {
                List<ClusterProcess> order = round % 2 == 0 ? List.of(empty, full) : List.of(full, empty);
                Map<ClusterProcess, Load.Stats> sent = new HashMap<>();
                Map<ClusterProcess, Load.Stats> taken = new HashMap<>();
                for (ClusterProcess cluster : order) {
                    sent.put(cluster, cluster.load(send));
                }
                for (ClusterProcess cluster : order) {
                    taken.put(cluster, cluster.load(take));
                }
                Load.Stats emptySends = sent.get(empty);
                Load.Stats fullSends = sent.get(full);
                Load.Stats emptyTakes = taken.get(empty);
                Load.Stats fullTakes = taken.get(full);
                sends.add(fullSends.perSecond() / emptySends.perSecond());
                takes.add(fullTakes.perSecond() / emptyTakes.perSecond());
                gap = Math.max(gap, Math.max(fullSends.longestGapMs(), fullTakes.longestGapMs()));
                emptyGap = Math.max(emptyGap, Math.max(emptySends.longestGapMs(), emptyTakes.longestGapMs()));
                System.out.printf(
                        "send: empty %s%n      full  %s%ntake: empty %s%n      full  %s%n",
                        emptySends, fullSends, emptyTakes, fullTakes);
            }
            System.out.printf(
                    Locale.ROOT,
                    "%,d waiting, %d in flight, %d bytes: sends %.2f x, takes %.2f x of an empty queue "
                            + "(medians of %d rounds); longest gap between responses %.0f ms, with an empty queue "
                            + "%.0f ms%n",
                    BACKLOG,
                    WINDOW,
                    BYTES,
                    median(sends),
                    median(takes),
                    ROUNDS,
                    gap,
                    emptyGap);
        }
    }
}
