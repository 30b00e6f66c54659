package io.raftqueue.benchmark.server;

import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/** Three RabbitMQ nodes on loopback, with the quorum queues of {@link RabbitClient}. */
final class RabbitCluster implements AutoCloseable {
    private final ProcessGroup programs;
    private final int leaderPort;
    private final String version;

    /**
     * @param bin the directory with {@code rabbitmq-server} and {@code epmd}
     */
    RabbitCluster(Path directory, Path bin, Map<String, String> environment) throws IOException, TimeoutException {
        programs = new ProcessGroup(directory, environment);
        try {
            leaderPort = start(directory, bin).get(0);
            try (var client = new RabbitClient(leaderPort)) {
                version = client.version();
            }
            await("a replica of the queue on each node").until(() -> replicas(directory) == 3);
        } catch (IOException | TimeoutException | RuntimeException e) {
            programs.close();
            throw e;
        }
    }

    /** Starts the nodes in sequence, so that each joins the first. Returns their client ports. */
    private List<Integer> start(Path directory, Path bin) throws IOException {
        String epmdPort = Integer.toString(FreePorts.one());
        programs.start("epmd", Map.of(), bin.resolve("epmd").toString(), "-address", "127.0.0.1", "-port", epmdPort);
        List<Integer> ports = FreePorts.of(3);
        for (int i = 0; i < 3; i++) {
            int port = ports.get(i);
            Path home = Files.createDirectory(directory.resolve("node" + i));
            Files.writeString(home.resolve("rabbitmq.conf"), """
                    listeners.tcp.1 = 127.0.0.1:%d
                    distribution.listener.interface = 127.0.0.1
                    cluster_formation.peer_discovery_backend = classic_config
                    cluster_formation.classic_config.nodes.1 = node0@localhost
                    """.formatted(port));
            programs.start(
                    "node" + i,
                    Map.of(
                            "PATH", bin + ":" + System.getenv("PATH"),
                            "HOME", directory.toString(),
                            "ERL_EPMD_PORT", epmdPort,
                            "ERL_EPMD_ADDRESS", "127.0.0.1",
                            "RABBITMQ_NODENAME", "node" + i + "@localhost",
                            "RABBITMQ_DIST_PORT", Integer.toString(FreePorts.one()),
                            "RABBITMQ_CONFIG_FILE",
                                    home.resolve("rabbitmq.conf").toString(),
                            "RABBITMQ_ENABLED_PLUGINS_FILE",
                                    home.resolve("plugins").toString(),
                            "RABBITMQ_MNESIA_BASE", home.toString(),
                            "RABBITMQ_LOG_BASE", home.toString()),
                    bin.resolve("rabbitmq-server").toString());
            await("RabbitMQ at port " + port)
                    .atMost(Duration.ofMinutes(2))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(() -> new Socket("127.0.0.1", port).close());
        }
        return ports;
    }

    /** Counts the replicas, each of which has a directory named after the virtual host and the queue. */
    private static long replicas(Path directory) throws IOException {
        try (var found = Files.find(
                directory,
                5,
                (file, attributes) -> file.getFileName().toString().startsWith("2F_BEN"))) {
            return found.count();
        }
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
