package io.raftqueue.benchmark.library;

import io.raftqueue.benchmark.Load;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the send rate before, while and after a fourth node joins a cluster with a backlog, by default a million 1
 * KiB messages. Any failed send fails the run. The three members share a 512 MB JVM; the new node has 256 MB.
 *
 * <pre>mvn -pl library test -Dtest=JoinBenchmark -Dgroups=benchmark -DexcludedGroups=none</pre>
 */
@Tag("benchmark")
final class JoinBenchmark {
    private static final long MESSAGES = Long.getLong("backlog.messages", 1_000_000);
    private static final int BYTES = Integer.getInteger("backlog.bytes", 1024);
    private static final int WINDOW = Integer.getInteger("benchmark.window", 64);

    @TempDir
    Path directory;

    @Test
    void sendsContinueWhileABacklogIsCopied() throws Exception {
        List<Integer> ports = FreePorts.of(3);
        try (ClusterProcess cluster = ClusterProcess.cluster(directory.resolve("three"), ports)) {
            cluster.readResponse();
            cluster.load("send 100000 " + WINDOW + " 100");
            System.out.printf("filled: %s%n", cluster.load("fill " + MESSAGES + " 50 " + BYTES));
            String send = "send 200000 " + WINDOW + " 100";
            Load.Stats before = cluster.load(send);
            System.out.printf("before:  %s%n", before);
            cluster.sendCommand("joining " + WINDOW + " 100");
            try (ClusterProcess joiner =
                    new ClusterProcess(directory.resolve("fourth"), 256, "join", "localhost:" + ports.get(0))) {
                String[] response = cluster.readResponse().split(" ", 2);
                Load.Stats during = Load.Stats.parse(response[1]);
                System.out.printf("joining: %s; a voter after %s s%n", during, response[0]);
                Load.Stats after = cluster.load(send);
                System.out.printf(
                        Locale.ROOT,
                        "after:   %s%nwhile joining %.2f x of before; the new node's directory has %,d " + "MB%n",
                        after,
                        during.perSecond() / before.perSecond(),
                        SpaceBenchmark.sizeOf(directory.resolve("fourth")) / 1_000_000);
                joiner.readResponse();
                joiner.stop();
            }
            cluster.stop();
        }
    }
}
