package io.raftqueue.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Engine;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.jgroups.stack.Stacks;
import io.raftqueue.internal.node.ClusterFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the jgroups-raft engine with the built-in one, alternating between three-node clusters in this JVM. Messages
 * have 100 bytes, and fsync is on.
 */
@Tag("benchmark")
final class EngineBenchmark {

    private static final byte[] PAYLOAD = new byte[100];

    @TempDir
    Path directory;

    @Test
    void sendsOnBothEngines() throws Exception {
        try (var builtIn = cluster("built-in", Engine.BUILT_IN).startAll();
                var shipped = cluster("shipped", Engine.JGROUPS_RAFT).startAll();
                var stock = onStockTcp(cluster("stock", Engine.JGROUPS_RAFT)).startAll();
                var distantBuiltIn =
                        delayed(cluster("distant-built-in", Engine.BUILT_IN)).startAll();
                var distant = delayed(cluster("distant", Engine.JGROUPS_RAFT)).startAll()) {
            InterleavedComparison.Round round = comparison -> {
                for (int window : new int[] {1, 256}) {
                    int count = window == 1 ? 1_000 : 100_000;
                    double baseline = rate(builtIn, window, count);
                    comparison.addSample(window + " in flight, shipped stack", rate(shipped, window, count), baseline);
                    comparison.addSample(window + " in flight, stock TCP", rate(stock, window, count), baseline);
                }
                comparison.addSample(
                        "256 in flight, members 2 ms apart",
                        rate(distant, 256, 20_000),
                        rate(distantBuiltIn, 256, 20_000));
            };
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith("built-in", round);
        }
    }

    private ClusterFixture cluster(String name, Engine engine) {
        return new ClusterFixture(directory.resolve(name), 3).on(engine).with((node, builder) -> builder.jmx(false));
    }

    private static ClusterFixture delayed(ClusterFixture cluster) {
        return cluster.withLinks(link -> link.delay(Duration.ofMillis(2)));
    }

    private ClusterFixture onStockTcp(ClusterFixture cluster) throws IOException {
        String xml = Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port));
        Path file = Files.writeString(directory.resolve("tcp.xml"), xml);
        return cluster.with((node, builder) -> builder.jgroupsStack(file.toString()));
    }

    private static double rate(ClusterFixture cluster, int window, int count) throws Exception {
        RaftQueue<byte[]> queue = cluster.node(cluster.awaitLeader()).queue("default", PayloadCodec.bytes());
        double perSecond =
                Load.run(window, count, () -> queue.sendAsync(PAYLOAD)).perSecond();
        assertThat(queue.purge()).isEqualTo(count);
        return perSecond;
    }
}
