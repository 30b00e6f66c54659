package io.raftqueue.benchmark.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.system.harness.Processes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the size of the data directories of three nodes with default settings: with a million individually sent
 * 100-byte messages queued; after they are taken; and with one message left in another queue while a million more pass
 * through.
 *
 * <pre>.ci/test SpaceBenchmark</pre>
 */
@Tag("benchmark")
final class SpaceBenchmark {
    private static final long MESSAGES = Long.getLong("backlog.messages", 1_000_000);
    private static final long MIB = 1 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void diskUsage() throws Exception {
        try (ClusterProcess cluster = ClusterProcess.cluster(directory, FreePorts.of(3))) {
            report("new", directories());
            cluster.load("send 1 1 100 old");
            cluster.load("take 1 1 old");

            cluster.load("send " + MESSAGES + " 256 100");
            List<Long> waiting = directories();
            report(MESSAGES + " waiting", waiting);
            assertThat(waiting)
                    .allSatisfy(bytes -> assertThat((double) bytes / MESSAGES).isLessThanOrEqualTo(200));

            System.out.printf("drained: %s%n", cluster.load("take " + MESSAGES + " 256"));
            await().atMost(TIMEOUT).until(() -> largest() <= 128 * MIB);
            report("all taken", directories());

            cluster.load("send 1 1 100 old");
            for (long done = 0; done < MESSAGES; done += MESSAGES / 10) {
                cluster.load("send " + MESSAGES / 10 + " 256 100");
                cluster.load("take " + MESSAGES / 10 + " 256");
            }
            await().atMost(TIMEOUT).until(() -> largest() <= 128 * MIB);
            report("all but one old one taken", directories());
            assertThat(cluster.load("take 1 1 old").calls()).isEqualTo(1);
        }
    }

    private static void report(String when, List<Long> bytes) {
        System.out.printf(
                "%s: %s MB per node%n",
                when, bytes.stream().map(b -> b / 1_000_000).toList());
    }

    private long largest() {
        return directories().stream().mapToLong(b -> b).max().orElseThrow();
    }

    private List<Long> directories() {
        return LongStream.range(0, 3)
                .map(node -> Processes.sizeOf(directory.resolve("node" + node)))
                .boxed()
                .toList();
    }
}
