package io.raftqueue.benchmark.server;

import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Three NATS servers on loopback, with the stream of {@link NatsClient}. */
final class NatsCluster implements AutoCloseable {
    private static final String NAME = "node";

    private final ProcessGroup programs;
    private final int leaderPort;
    private final String version;

    /** @param executable the path or name of {@code nats-server} */
    NatsCluster(Path directory, String executable) throws IOException, InterruptedException {
        programs = new ProcessGroup(directory);
        try {
            List<Integer> ports = start(directory, executable);
            String leader = await("a leader of the stream")
                    .ignoreExceptions()
                    .until(() -> declareStream(ports.get(0)), Objects::nonNull);
            leaderPort = ports.get(Integer.parseInt(leader.substring(NAME.length())));
            try (var client = new NatsClient(leaderPort)) {
                version = client.version();
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            programs.close();
            throw e;
        }
    }

    private static String declareStream(int port) throws Exception {
        try (var client = new NatsClient(port)) {
            return client.declareStream();
        }
    }

    /** Returns the client ports. */
    private List<Integer> start(Path directory, String executable) throws IOException {
        List<Integer> ports = FreePorts.of(3);
        List<Integer> clusterPorts = FreePorts.of(3);
        String routes =
                clusterPorts.stream().map(port -> "nats://127.0.0.1:" + port).collect(Collectors.joining(", "));
        for (int i = 0; i < 3; i++) {
            Path configuration = Files.writeString(directory.resolve(NAME + i + ".conf"), """
                    server_name: %1$s
                    listen: 127.0.0.1:%2$d
                    jetstream { store_dir: "%1$s" }
                    cluster { name: benchmark, listen: 127.0.0.1:%3$d, routes: [%4$s] }
                    """.formatted(
                            NAME + i, ports.get(i), clusterPorts.get(i), routes));
            programs.start(NAME + i, Map.of(), executable, "-c", configuration.toString());
        }
        return ports;
    }

    int leaderPort() {
        return leaderPort;
    }

    String version() {
        return version;
    }

    @Override
    public void close() {
        programs.close();
    }
}
