package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the send rate of three voters beside one frozen standby, and beside 13 running ones, with that of three voters alone.
 * Each case has a cluster of its own, so that all are warm and can be measured in turns. {@code -Dbenchmark.standbys} replaces
 * the 13, and {@code -Dbenchmark.millis} sets the duration of a measurement.
 */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
final class StandbysIT {
    private static final int STANDBYS = Integer.getInteger("benchmark.standbys", 13);
    private static final long NANOS = TimeUnit.MILLISECONDS.toNanos(Integer.getInteger("benchmark.millis", 2_000));
    private static final List<Integer> IN_FLIGHT = List.of(1, 256);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final byte[] PAYLOAD = new byte[100];

    @Test
    void sendRates(@TempDir Path directory) throws Exception {
        try (var alone = new Cluster(directory);
                var withOne = new Cluster(directory);
                var withMany = new Cluster(directory)) {
            alone.start(0);
            withOne.start(1);
            withMany.start(STANDBYS);
            InterleavedComparison.Round round = turns -> {
                for (int inFlight : IN_FLIGHT) {
                    double baseline = alone.rate(inFlight);
                    NodeProcess standby = withOne.nodes.get(3);
                    standby.freeze();
                    double frozen = withOne.rate(inFlight);
                    standby.thaw();
                    withOne.settle();
                    turns.addSample("1 frozen standby, " + inFlight + " in flight", frozen, baseline);
                    turns.addSample(
                            STANDBYS + " standbys, " + inFlight + " in flight", withMany.rate(inFlight), baseline);
                    withMany.settle();
                }
            };
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith("3 voters alone", round);
        }
    }

    /** Three listed nodes and their standbys, with a client of the leader. */
    private static final class Cluster implements AutoCloseable {
        final List<NodeProcess> nodes = new ArrayList<>();
        private final List<HostPort> http = new ArrayList<>();
        private final NodeClient probes = new NodeClient(TIMEOUT);
        private final Path directory;
        private RaftQueueClient client;

        Cluster(Path parent) throws IOException {
            directory = Files.createTempDirectory(parent, "cluster");
        }

        void start(int standbys) throws Exception {
            List<String> raft = IntStream.range(0, 3 + standbys)
                    .mapToObj(node -> "localhost:" + FreePorts.one())
                    .toList();
            String members = IntStream.range(0, 3)
                    .mapToObj(node -> "node" + node + "=" + raft.get(node))
                    .collect(Collectors.joining(","));
            for (int node = 0; node < raft.size(); node++) {
                http.add(new HostPort("localhost", FreePorts.one()));
                nodes.add(NodeProcess.start(
                        directory,
                        "-voters=3 -id=node%d -members=%s -raddr=%s -haddr=%s"
                                .formatted(node, members, raft.get(node), http.get(node)),
                        ShippedCluster.SCRIPT.with(Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m"))));
                if (node >= 2) { // one at a time, because many starting JVMs would starve the voters
                    settle();
                }
            }
            client = RaftQueueClient.builder()
                    .to(nodes.get(0).stat("leader_http_address"))
                    .timeout(TIMEOUT)
                    .open();
        }

        /** Waits until all nodes are ready and have caught up, so that they take no CPU from the next measurement. */
        void settle() throws InterruptedException {
            for (HostPort node : http) {
                await().atMost(TIMEOUT)
                        .ignoreExceptionsInstanceOf(IOException.class)
                        .until(() -> probes.get(node, "/readyz").status() == 200);
            }
            long committed = Long.parseLong(nodes.get(0).stat("commit_index"));
            for (NodeProcess node : nodes) {
                await().atMost(TIMEOUT).until(() -> Long.parseLong(node.stat("applied_index")) >= committed);
            }
            assertThat(nodes.get(0).stat("latest_configuration").split("Nonvoter", -1))
                    .as("one part more than there are standbys")
                    .hasSize(nodes.size() - 2);
        }

        double rate(int inFlight) throws Exception {
            RaftQueue<byte[]> queue = client.queue("orders", PayloadCodec.bytes());
            long start = System.nanoTime();
            var first = new AtomicBoolean(true); // a pause must not leave a measurement without any call
            double rate = Load.run(
                            inFlight,
                            () -> first.getAndSet(false) || System.nanoTime() - start < NANOS,
                            () -> queue.sendAsync(PAYLOAD))
                    .perSecond();
            queue.purge();
            return rate;
        }

        @Override
        public void close() {
            if (client != null) {
                client.close();
            }
            nodes.forEach(NodeProcess::close);
        }
    }
}
