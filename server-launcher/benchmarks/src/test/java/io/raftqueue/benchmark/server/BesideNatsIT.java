package io.raftqueue.benchmark.server;

import io.raftqueue.benchmark.server.BrokerClient.Handlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the Java client with that of NATS JetStream, like {@link BesideRabbitIT}. JetStream confirms a message without an
 * fsync. {@code -Dnats.server=FILE} names the server, if {@code nats-server} is not on the path.
 */
@Tag("benchmark")
final class BesideNatsIT {
    private static final Handlers EIGHT = new Handlers(8, 0, false);

    private static final List<Case> CASES = List.of(
            new Case("sends/s, 1 in flight", system -> system.sendsPerSecond(1)),
            new Case("sends/s, 256 in flight", system -> system.sendsPerSecond(256)),
            new Case("sends/s, 30 clients with 1 in flight", system -> system.fleetSendsPerSecond(30)),
            new Case("handled/s, 8 handlers", system -> system.handledPerSecond(0, EIGHT, Duration.ZERO, 40_000)),
            new Case("p50 us, send to handler", system -> system.sendToHandlerMicros(EIGHT)));

    @TempDir
    Path directory;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void sendsAndWorkers() throws Exception {
        try (var nats = new NatsCluster(directory.resolve("nats"), System.getProperty("nats.server", "nats-server"));
                var theirs = new Workloads(nats.leaderPort(), NatsClient::new);
                var cluster = new ShippedCluster(directory.resolve("ours"), ShippedCluster.SMALL_HEAP);
                var ours = new Workloads(cluster.leader().port(), RaftQueueBrokerClient::new)) {
            Case.compare(CASES, ours, "NATS " + nats.version(), theirs);
        }
    }
}
