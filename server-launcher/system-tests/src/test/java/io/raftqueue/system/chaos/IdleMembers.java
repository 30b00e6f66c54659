package io.raftqueue.system.chaos;

import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.chaos.Cluster.NotRecoveredException;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Checks that members use few resources once the queues are empty and no clients are active, whatever happened before.
 * Uses the stats of Linux; on other systems the process stats from /proc are skipped.
 */
record IdleMembers(Cluster cluster, NetworkLab lab, ChaosLog log, ChaosRun.Settings settings) {
    /** Time within which each member must release the resources of consumed messages. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofMinutes(2);

    /** The upper bound of each metric. Rates are per second. */
    private enum Metric {
        DIRECTORY_BYTES(128L << 20),
        FILES(20),
        DESCRIPTORS(80),
        THREADS(80),
        HEAP_BYTES(64L << 20),
        SENT_BYTES_PER_SECOND(20_000),
        WRITTEN_BYTES_PER_SECOND(20_000),
        ENTRIES(1),
        LINES(1);

        private final long limit;

        Metric(long limit) {
            this.limit = limit;
        }
    }

    /**
     * Measures repeatedly until the members are idle, because the last messages' resources are released with a delay.
     *
     * @throws NotRecoveredException listing every metric that stays above its bound
     */
    void check() throws IOException, InterruptedException {
        long start = System.nanoTime();
        List<String> exceeded = exceeded();
        while (!exceeded.isEmpty() && System.nanoTime() - start < RELEASE_TIMEOUT.toNanos()) {
            log.info("  not idle yet: " + exceeded);
            exceeded = exceeded();
        }
        if (!exceeded.isEmpty()) {
            throw new NotRecoveredException("idle members use too many resources: " + exceeded);
        }
    }

    private List<String> exceeded() throws IOException, InterruptedException {
        int idleSeconds = settings.brief() ? 10 : 60;
        Map<NodeSlot, Map<Metric, Long>> before = counters();
        TimeUnit.SECONDS.sleep(idleSeconds);
        Map<NodeSlot, Map<Metric, Long>> after = counters();
        List<String> exceeded = new ArrayList<>();
        for (NodeSlot slot : cluster.members()) {
            Map<Metric, Long> metrics = gauges(slot);
            after.get(slot).forEach((metric, count) -> {
                long delta = count - before.get(slot).get(metric);
                metrics.put(metric, metric.name().endsWith("_PER_SECOND") ? delta / idleSeconds : delta);
            });
            log.info("  idle: " + slot + " " + metrics);
            metrics.forEach((metric, value) -> {
                if (value > metric.limit) {
                    exceeded.add(slot + ": " + metric + " is " + value + ", limit " + metric.limit);
                }
            });
        }
        return exceeded;
    }

    private static Map<Metric, Long> gauges(NodeSlot slot) throws IOException {
        Map<Metric, Long> metrics = new LinkedHashMap<>();
        metrics.put(Metric.DIRECTORY_BYTES, Processes.sizeOf(slot.directory()));
        metrics.put(Metric.FILES, (long) TestFiles.below(slot.directory(), "").size());
        if (Files.exists(process(slot))) {
            metrics.put(Metric.DESCRIPTORS, descriptors(slot));
            metrics.put(Metric.THREADS, slot.process().procStatus("Threads"));
        }
        metrics.put(Metric.HEAP_BYTES, slot.process().liveHeap());
        return metrics;
    }

    /**
     * Counts the open descriptors, less one for each jar. An embedded member runs on the class path of the tests, so its
     * jars depend on the test dependencies and not on the node.
     */
    private static long descriptors(NodeSlot slot) throws IOException {
        List<String> open = slot.process().openFiles();
        long jars =
                open.stream().filter(file -> file.endsWith(".jar")).distinct().count();
        return open.size() - jars;
    }

    private Map<NodeSlot, Map<Metric, Long>> counters() throws IOException {
        Map<NodeSlot, Map<Metric, Long>> counters = new HashMap<>();
        for (NodeSlot slot : cluster.members()) {
            Map<Metric, Long> metrics = new LinkedHashMap<>();
            metrics.put(Metric.ENTRIES, slot.stats().path("last_log_index").asLong());
            metrics.put(
                    Metric.LINES,
                    (long) slot.process().out().size() + slot.process().err().size());
            if (Files.exists(process(slot))) {
                metrics.put(Metric.WRITTEN_BYTES_PER_SECOND, field(process(slot).resolve("io"), "write_bytes:", 1));
            }
            if (lab.canCut()) {
                metrics.put(Metric.SENT_BYTES_PER_SECOND, field(process(slot).resolve("net/dev"), "eth0:", 9));
            }
            counters.put(slot, metrics);
        }
        return counters;
    }

    private static Path process(NodeSlot slot) {
        return Path.of("/proc", Long.toString(slot.process().pid()));
    }

    private static long field(Path file, String name, int at) throws IOException {
        for (String line : Files.readAllLines(file)) {
            String[] words = line.strip().split("\\s+");
            if (words[0].equals(name)) {
                return Long.parseLong(words[at]);
            }
        }
        throw new IOException(file + " has no line " + name);
    }
}
