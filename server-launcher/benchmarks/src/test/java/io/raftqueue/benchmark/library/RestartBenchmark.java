package io.raftqueue.benchmark.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.benchmark.Load;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a 512 MB JVM that holds a long backlog, and measures the time from restart until the first send completes and
 * the oldest message is taken. Drops the page cache first if permitted (root on Linux).
 *
 * <pre>.ci/test RestartBenchmark \
 *     -Dbacklog.messages=10000000 -Dbacklog.bytes=1024 -Dbacklog.nodes=1</pre>
 */
@Tag("benchmark")
final class RestartBenchmark {
    private static final long MESSAGES = Long.getLong("backlog.messages", 1_000_000);
    private static final int BYTES = Integer.getInteger("backlog.bytes", 1024);
    private static final int BATCH = Integer.getInteger("backlog.batch", 50);
    private static final int NODES = Integer.getInteger("backlog.nodes", 1);
    private static final int ROUNDS = Integer.getInteger("benchmark.rounds", 3);

    @TempDir
    Path directory;

    @Test
    void fromTheStartToTheFirstSendAndTake() throws Exception {
        List<Integer> ports = FreePorts.of(NODES);
        ClusterProcess cluster = ClusterProcess.cluster(directory, ports);
        try {

            Load.Stats filled = cluster.load("fill " + MESSAGES + " " + BATCH + " " + BYTES);
            System.out.printf(
                    Locale.ROOT,
                    "%,d x %d bytes waiting on %d nodes: filled at %,.0f messages/s (batches: %s), heap in use %s MB,"
                            + " %,d MB a node on disk%n",
                    MESSAGES,
                    BYTES,
                    NODES,
                    filled.perSecond() * BATCH,
                    filled,
                    cluster.request("heap"),
                    Processes.sizeOf(directory.resolve("node0")) / 1_000_000);
            for (int round = 0; round < ROUNDS; round++) {
                cluster.close();
                boolean cold = dropPageCache();
                long startNanos = System.nanoTime();
                cluster = ClusterProcess.cluster(directory, ports);

                double ready = secondsSince(startNanos);
                assertThat(cluster.request("first " + BYTES)).isEqualTo(Integer.toString(BYTES));
                System.out.printf(
                        Locale.ROOT,
                        "killed, page cache %s: ready after %.2f s, first send and take after %.2f s%n",
                        cold ? "dropped" : "kept",
                        ready,
                        secondsSince(startNanos));
            }
            System.out.printf("the oldest, from disk: take %s%n", cluster.load("take 100000 64"));
        } finally {
            cluster.close();
        }
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private static boolean dropPageCache() throws IOException, InterruptedException {
        Path control = Path.of("/proc/sys/vm/drop_caches");
        if (!Files.isWritable(control) || !SystemCommand.ROOT) {
            return false;
        }
        SystemCommand.run("sync");
        Files.writeString(control, "3\n");
        return true;
    }
}
