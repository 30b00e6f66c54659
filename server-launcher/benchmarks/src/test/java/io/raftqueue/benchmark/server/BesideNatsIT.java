package io.raftqueue.benchmark.server;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the sends of the Java client with those of NATS JetStream, like {@link BesideRabbitIT}. JetStream confirms a
 * message without an fsync. {@code -Dnats.server=FILE} names the server, if {@code nats-server} is not on the path.
 */
@Tag("benchmark")
final class BesideNatsIT {
    private static final List<Case> CASES = List.of(
            new Case("sends/s, 1 in flight", system -> system.sendsPerSecond(1)),
            new Case("sends/s, 256 in flight", system -> system.sendsPerSecond(256)));

    @TempDir
    Path directory;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void sends() throws Exception {
        try (var nats = new NatsCluster(directory.resolve("nats"), System.getProperty("nats.server", "nats-server"));
                var theirs = new Workloads(nats.leaderPort(), NatsClient::new);
                var cluster = new ShippedCluster(directory.resolve("ours"), ShippedCluster.SMALL_HEAP);
                var ours = new Workloads(cluster.leader().port(), RaftQueueBrokerClient::new)) {
            Case.compare(CASES, ours, "NATS " + nats.version(), theirs);
        }
    }
}
