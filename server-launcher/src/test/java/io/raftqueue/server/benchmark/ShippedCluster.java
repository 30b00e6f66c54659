package io.raftqueue.server.benchmark;

import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.NodeProcess;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Nodes, three by default, started by the {@code queue} script. {@code -Dbenchmark.script=FILE} selects the script of another
 * checkout.
 */
final class ShippedCluster implements AutoCloseable {
    private static final String SCRIPT = Path.of(System.getProperty("benchmark.script", "queue"))
            .toAbsolutePath()
            .toString();

    private final ProcessGroup programs;
    private final List<HostPort> http = new ArrayList<>();
    private final NodeClient client = new NodeClient(NodeProcess.TIMEOUT);

    ShippedCluster(Path directory) throws IOException {
        this(directory, Map.of());
    }

    ShippedCluster(Path directory, Map<String, String> environment) throws IOException {
        this(directory, environment, 3);
    }

    ShippedCluster(Path directory, Map<String, String> environment, int nodes) throws IOException {
        programs = new ProcessGroup(directory);
        String members = IntStream.range(0, nodes)
                .mapToObj(i -> "node" + i + "=localhost:" + FreePorts.one())
                .collect(Collectors.joining(","));
        for (int i = 0; i < nodes; i++) {
            http.add(new HostPort("localhost", FreePorts.one()));
            programs.start(
                    "node" + i, environment, SCRIPT, "-id=node" + i, "-members=" + members, "-haddr=" + http.get(i));
        }
    }

    /** Waits until all nodes are ready and returns the leader's HTTP address. */
    HostPort leader() throws IOException, InterruptedException {
        for (HostPort node : http) {
            await().atMost(NodeProcess.TIMEOUT)
                    .pollInterval(Duration.ofMillis(100))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> client.get(node, "/readyz").status() == 200);
        }
        String leader = client.get(http.get(0), "/stats")
                .json()
                .path("leader_http_address")
                .asText();
        return HostPort.parse(leader, HostPort.Use.CONNECT);
    }

    @Override
    public void close() {
        programs.close();
    }
}
