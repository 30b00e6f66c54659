package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.server.client.NodeClient;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** By default a process may open 1,024 file descriptors, and client connections count against that limit. */
@Tag("machine")
class FewDescriptorsIT extends ProcessFixture {
    private static final int DESCRIPTORS = 1_024;
    private static final int IDLE_CONNECTIONS = 2_500;

    /** A quarter is reserved for the log and the other members, however many clients connect. */
    private static final int MAX_OPEN = DESCRIPTORS * 3 / 4;

    @Test
    void burstOfIdleConnectionsLeavesDescriptorsForTheLog() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/fd")), "only Linux lists open descriptors");
        NodeProcess node = processes.startSingleNode(
                Launch.plain().through("sh", "-c", "ulimit -n " + DESCRIPTORS + " && exec \"$0\" \"$@\""));
        node.send("before");
        var peak = new AtomicLong();
        ClientThreads counting = processes.register(new ClientThreads());
        counting.repeat("counter", 0, () -> peak.accumulateAndGet(descriptors(node), Math::max));

        long start = System.nanoTime();
        List<SocketChannel> idle = new ArrayList<>();
        try {
            for (int i = 0; i < IDLE_CONNECTIONS; i++) {
                SocketChannel client = SocketChannel.open();
                client.configureBlocking(false);
                client.connect(new InetSocketAddress("localhost", node.http().port()));
                idle.add(client);
            }
            // Use a new connection: the earlier one has been idle the longest and may be closed during the request.
            var sent =
                    new NodeClient(NodeProcess.TIMEOUT).post(node.http(), "/send", ProcessCluster.comment("meanwhile"));
            assertThat(sent.status()).isEqualTo(201);
            System.out.printf(
                    "%d idle connections and a send after %d ms%n",
                    IDLE_CONNECTIONS, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        } finally {
            counting.stop();
            for (SocketChannel client : idle) {
                client.close();
            }
        }

        System.out.println("peak open files: " + peak);
        assertThat(peak.get()).isGreaterThan(DESCRIPTORS / 4).isLessThanOrEqualTo(MAX_OPEN);
        assertThat(node.warnings()).isEmpty();
    }

    private static long descriptors(NodeProcess node) throws IOException {
        try (Stream<Path> open = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
            return open.count();
        }
    }
}
