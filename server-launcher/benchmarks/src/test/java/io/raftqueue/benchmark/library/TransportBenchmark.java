package io.raftqueue.benchmark.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.Transport;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.jgroups.stack.Stacks;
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
 * Compares JGroups stacks with the direct transport, alternating between three-node clusters in this JVM. Messages
 * have 100 bytes, and fsync is on.
 */
@Tag("benchmark")
final class TransportBenchmark {

    private static final byte[] PAYLOAD = new byte[100];

    @TempDir
    Path directory;

    @Test
    void sendsOnEachTransport() throws Exception {
        try (var direct = cluster("direct", Transport.DIRECT).startAll();
                var shipped = cluster("shipped", Transport.JGROUPS).startAll();
                var stock = onStockTcp(cluster("stock", Transport.JGROUPS)).startAll();
                var distantDirect =
                        delayed(cluster("distant-direct", Transport.DIRECT)).startAll();
                var distant = delayed(cluster("distant", Transport.JGROUPS)).startAll()) {
            InterleavedComparison.Round round = comparison -> {
                for (int window : new int[] {1, 256}) {
                    int count = window == 1 ? 1_000 : 100_000;
                    double baseline = rate(direct, window, count);
                    comparison.addSample(window + " in flight, shipped stack", rate(shipped, window, count), baseline);
                    comparison.addSample(window + " in flight, stock TCP", rate(stock, window, count), baseline);
                }
                comparison.addSample(
                        "256 in flight, members 2 ms apart",
                        rate(distant, 256, 20_000),
                        rate(distantDirect, 256, 20_000));
            };
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith("direct", round);
        }
    }

    private ClusterFixture cluster(String name, Transport transport) {
        return new ClusterFixture(directory.resolve(name), 3).on(transport).with((node, builder) -> builder.jmx(false));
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
