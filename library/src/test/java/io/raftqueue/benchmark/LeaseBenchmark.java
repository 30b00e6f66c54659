package io.raftqueue.benchmark;

import com.sun.management.OperatingSystemMXBean;
import io.raftqueue.Deliveries;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures takes and leases of 100-byte messages relative to sends in the same round. Messages are taken, or leased and
 * acked: singly with 64 in flight, without groups and in 1,000 groups, by a worker, and in batches of 100. Runs on the
 * leader of three nodes in this JVM, in many short rounds so that machine load affects all variants equally. Also
 * reports the CPU time of the three nodes, which is less sensitive to load.
 *
 * <pre>mvn -pl library test -Dtest=LeaseBenchmark -Dgroups=benchmark -DexcludedGroups=none</pre>
 */
@Tag("benchmark")
final class LeaseBenchmark {
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.warm", 30));
    private static final long NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.seconds", 60));
    private static final int COUNT = 5_000;
    private static final int GROUPS = 1_000;
    private static final OperatingSystemMXBean PROCESS =
            (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    /** The results of one variant across rounds. */
    private static final class Results {
        final List<Double> perSecond = new ArrayList<>();
        long entries;
        long cpuNanos;
    }

    /** Processes {@value #COUNT} messages. */
    private interface Round {
        void run() throws Exception;
    }

    private final Map<String, Results> all = new LinkedHashMap<>();

    @TempDir
    Path directory;

    @Test
    void leasesOnTheLeader() throws Exception {
        try (var nodes = new ThreeNodes(directory)) {
            RaftNode leader = nodes.leader();
            rounds(leader, WARM_UP_NANOS);
            all.clear();
            rounds(leader, NANOS);
            print();
        }
    }

    private void rounds(RaftNode leader, long nanos) throws Exception {
        RaftQueue<byte[]> queue = leader.queue("default", PayloadCodec.bytes());
        Function<byte[], SendOptions> ungrouped = message -> SendOptions.none();
        int[] sent = {0};
        Function<byte[], SendOptions> grouped = message -> SendOptions.none().group("g" + sent[0]++ % GROUPS);
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < nanos) {
            measure(leader, "sends", () -> load(64, COUNT, () -> queue.sendAsync(new byte[100])));
            measure(leader, "takes", () -> load(64, COUNT, queue::pollAsync));
            fill(queue, ungrouped);
            measure(leader, "leased and acknowledged", () -> load(64, COUNT, () -> leaseAndAck(queue)));
            fill(queue, grouped);
            measure(leader, "the same in " + GROUPS + " groups", () -> load(64, COUNT, () -> leaseAndAck(queue)));
            fill(queue, ungrouped);
            measure(leader, "by a worker of 64 handlers", () -> work(queue));
            fill(queue, ungrouped);
            measure(leader, "in batches of 100, 8 in flight", () -> load(8, COUNT / 100, () -> leaseAndAckAll(queue)));
        }
    }

    private static void fill(RaftQueue<byte[]> queue, Function<byte[], SendOptions> optionsFor) {
        for (int sent = 0; sent < COUNT; sent += 1_000) {
            queue.sendAll(Collections.nCopies(1_000, new byte[100]), optionsFor);
        }
    }

    private static CompletableFuture<Void> leaseAndAck(RaftQueue<byte[]> queue) {
        return queue.leaseAsync(1, Duration.ofSeconds(10))
                .thenCompose(leased -> leased.all().get(0).ackAsync());
    }

    private static CompletableFuture<?> leaseAndAckAll(RaftQueue<byte[]> queue) {
        return queue.leaseAsync(100, Duration.ofSeconds(10)).thenApply(Deliveries::ackAll);
    }

    private static void work(RaftQueue<byte[]> queue) throws InterruptedException {
        CountDownLatch remaining = new CountDownLatch(COUNT);
        try (Worker worker = queue.subscribe(64, delivery -> remaining.countDown())) {
            remaining.await();
        }
    }

    private static void load(int window, int calls, Supplier<CompletableFuture<?>> call) throws InterruptedException {
        var unused = Load.run(window, calls, call);
    }

    private void measure(RaftNode leader, String label, Round round) throws Exception {
        Results results = all.computeIfAbsent(label, name -> new Results());
        long entries = leader.status().appliedIndex();
        long cpu = PROCESS.getProcessCpuTime();
        long begin = System.nanoTime();
        round.run();
        results.perSecond.add(COUNT * 1e9 / (System.nanoTime() - begin));
        results.cpuNanos += PROCESS.getProcessCpuTime() - cpu;
        results.entries += leader.status().appliedIndex() - entries;
    }

    private void print() {
        List<Double> sends = all.values().iterator().next().perSecond;
        all.forEach((label, results) -> {
            List<Double> ratios = new ArrayList<>();
            for (int round = 0; round < sends.size(); round++) {
                ratios.add(results.perSecond.get(round) / sends.get(round));
            }
            double messages = (double) COUNT * sends.size();
            System.out.printf(
                    Locale.ROOT,
                    "%-31s %,8.0f/s, %.2f x sends (%.2f to %.2f), %5.1f us of CPU time, %5.1f per entry%n",
                    label,
                    quantile(results.perSecond, 0.5),
                    quantile(ratios, 0.5),
                    quantile(ratios, 0.1),
                    quantile(ratios, 0.9),
                    results.cpuNanos / messages / 1e3,
                    messages / Math.max(1, results.entries));
        });
    }

    private static double quantile(List<Double> values, double fraction) {
        return values.stream().sorted().toList().get((int) (values.size() * fraction));
    }
}
