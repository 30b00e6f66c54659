package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** By default a process may open 1,024 file descriptors, and client connections count against that limit. */
@Tag("machine")
class FewDescriptorsIT {
    private static final int DESCRIPTORS = 1_024;
    private static final int IDLE_CONNECTIONS = 2_500;

    /** A quarter is reserved for the log and the other members, however many clients connect. */
    private static final int MAX_OPEN = DESCRIPTORS * 3 / 4;

    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    void burstOfIdleConnectionsLeavesDescriptorsForTheLog() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/fd")), "only Linux lists open descriptors");
        int http = processes.freePort();
        var fewDescriptors = new Launch(
                List.of("sh", "-c", "ulimit -n " + DESCRIPTORS + " && exec \"$0\" \"$@\""),
                Map.of(),
                List.of(),
                Launch.plain().program(),
                Optional.empty());
        NodeProcess node = processes.start(
                "-leader -id=node01 -dir=./tmp/node01 -raddr=localhost:%d -haddr=localhost:%d"
                        .formatted(processes.freePort(), http),
                fewDescriptors);
        node.awaitLine("node01 is leader of .*");
        node.post("/send", ThreeNodeCluster.comment("before"));
        var stopped = new AtomicBoolean();
        var peak = new ArrayList<Long>();
        var counting = new Thread(() -> count(Path.of("/proc", Long.toString(node.pid()), "fd"), stopped, peak));
        counting.start();

        long start = System.nanoTime();
        List<SocketChannel> idle = new ArrayList<>();
        try {
            for (int i = 0; i < IDLE_CONNECTIONS; i++) {
                SocketChannel client = SocketChannel.open();
                client.configureBlocking(false);
                client.connect(new InetSocketAddress("localhost", http));
                idle.add(client);
            }
            // Use a new connection: the earlier one has been idle the longest and may be closed during the request.
            var sent = new NodeClient(NodeProcess.TIMEOUT)
                    .post(new HostPort("localhost", http), "/send", ThreeNodeCluster.comment("meanwhile"));
            assertThat(sent.status()).isEqualTo(201);
            System.out.printf(
                    "%d idle connections and a send after %d ms%n",
                    IDLE_CONNECTIONS, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        } finally {
            stopped.set(true);
            counting.join();
            for (SocketChannel client : idle) {
                client.close();
            }
        }

        System.out.println("peak open files: " + peak.get(0));
        assertThat(peak).singleElement().matches(open -> open > DESCRIPTORS / 4 && open <= MAX_OPEN);
        assertThat(node.warnings()).isEmpty();
    }

    private static void count(Path descriptors, AtomicBoolean stopped, List<Long> peak) {
        long found = 0;
        while (!stopped.get()) {
            try (Stream<Path> open = Files.list(descriptors)) {
                found = Math.max(found, open.count());
            } catch (IOException e) {
                throw new IllegalStateException("the node has exited", e);
            }
        }
        peak.add(found);
    }
}
