package io.raftqueue.server.benchmark;

import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Three RabbitMQ nodes on loopback with one quorum queue, and a client connected to that queue's leader. */
final class RabbitCluster implements AutoCloseable {
    private static final String QUEUE = "benchmark";

    private final ProcessGroup programs;
    private final Connection connection;
    private final Channel sends;
    private final ConcurrentNavigableMap<Long, CompletableFuture<Void>> unconfirmed = new ConcurrentSkipListMap<>();

    /**
     * @param bin the directory with {@code rabbitmq-server} and {@code epmd}
     */
    RabbitCluster(Path directory, Path bin) throws IOException, TimeoutException {
        programs = new ProcessGroup(directory);
        try {
            var factory = new ConnectionFactory();
            factory.setHost("127.0.0.1");
            factory.setPort(start(directory, bin).get(0));
            connection = factory.newConnection();
            sends = connection.createChannel();
            sends.queueDeclare(
                    QUEUE,
                    true,
                    false,
                    false,
                    Map.of("x-queue-type", "quorum", "x-queue-leader-locator", "client-local"));
            sends.confirmSelect();
            await("a replica of the queue on each node").until(() -> replicas(directory) == 3);
        } catch (IOException | TimeoutException | RuntimeException e) {
            programs.close();
            throw e;
        }
        sends.addConfirmListener(
                (number, multiple) -> onConfirm(number, multiple, send -> send.complete(null)),
                (number, multiple) ->
                        onConfirm(number, multiple, send -> send.completeExceptionally(new IOException("refused"))));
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

    private void onConfirm(long number, boolean multiple, Consumer<CompletableFuture<Void>> completion) {
        var confirmed = unconfirmed.subMap(multiple ? 0 : number, true, number, true);
        for (var send = confirmed.pollFirstEntry(); send != null; send = confirmed.pollFirstEntry()) {
            completion.accept(send.getValue());
        }
    }

    String version() {
        return String.valueOf(connection.getServerProperties().get("version"));
    }

    /** Sends a message; the future completes when it is confirmed. Not thread-safe. */
    CompletableFuture<Void> send(byte[] payload) {
        var confirmed = new CompletableFuture<Void>();
        unconfirmed.put(sends.getNextPublishSeqNo(), confirmed);
        try {
            sends.basicPublish("", QUEUE, MessageProperties.MINIMAL_PERSISTENT_BASIC, payload);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return confirmed;
    }

    /**
     * Consumes with the given prefetch limit and acknowledges each message individually, until the result is closed.
     */
    AutoCloseable consume(int prefetch, Runnable handler) throws IOException {
        Channel channel = connection.createChannel();
        channel.basicQos(prefetch);
        channel.basicConsume(
                QUEUE,
                false,
                (consumer, message) -> {
                    channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
                    handler.run();
                },
                consumer -> {});
        return channel;
    }

    @Override
    public void close() {
        connection.abort();
        programs.close();
    }
}
