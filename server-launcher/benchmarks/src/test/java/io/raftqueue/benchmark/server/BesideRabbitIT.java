package io.raftqueue.benchmark.server;

import io.raftqueue.Role;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.server.BrokerClient.Handlers;
import io.raftqueue.benchmark.server.BrokerClient.Order;
import io.raftqueue.system.faults.FaultyDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the Java client, with its defaults, with RabbitMQ's. Each is connected to the leader of three processes that
 * fsync, directly or over the same kind of delayed link. Messages have 100 bytes unless a case says otherwise.
 *
 * <p>A default single handler waits for a commit between messages, as RabbitMQ's does at prefetch 1. A pipelined one corresponds
 * to prefetch 250, which RabbitMQ has unless a case says otherwise.
 *
 * <p>{@code -Drabbitmq.bin=DIR} names the directory with {@code rabbitmq-server} and {@code epmd}; without it, only
 * RaftQueue is measured. {@code -Dbenchmark.cases=REGEX} selects cases by their label.
 */
@Tag("benchmark")
final class BesideRabbitIT {
    private static final int PREFETCH = 250;
    private static final Handlers EIGHT = new Handlers(8, PREFETCH, false);
    private static final Handlers MANY = new Handlers(64, PREFETCH, false);
    private static final Handlers ONE = new Handlers(1, PREFETCH, false);
    private static final Handlers PIPELINED = new Handlers(1, PREFETCH, false, new Order(true, 0));
    private static final Handlers BLOCKING = new Handlers(1, PREFETCH, true);

    private static final List<Case> CASES = List.of(
            new Case("sends/s, 1 in flight", system -> system.sendsPerSecond(1)),
            new Case("sends/s, 256 in flight", system -> system.sendsPerSecond(256)),
            new Case("sends/s, 30 clients with 1 in flight", system -> system.fleetSendsPerSecond(30)),
            inOrder("4 groups, pipelined", new Order(true, 4), 40_000),
            inOrder("4 groups by default", new Order(false, 4), 20_000),
            new Case("handled/s, 1 handler", system -> system.handledPerSecond(0, ONE, Duration.ZERO, 15_000)),
            new Case(
                    "handled/s, 1 handler, prefetch 1",
                    system -> system.handledPerSecond(0, new Handlers(1, 1, false), Duration.ZERO, 15_000)),
            new Case(
                    "handled/s, 1 handler, pipelined",
                    system -> system.handledPerSecond(0, PIPELINED, Duration.ZERO, 60_000)),
            new Case(
                    "handled/s, 8 handlers, 2 ms away",
                    system -> system.handledPerSecond(2, EIGHT, Duration.ZERO, 50_000)),
            new Case(
                    "handled/s, 8 handlers, 20 ms away",
                    system -> system.handledPerSecond(20, EIGHT, Duration.ZERO, 30_000)),
            latency("p50 us, send to handler", 0, 1, MANY, 500),
            new Case("MB/s, 256 KiB sends", system -> system.megabytesPerSecond(256 << 10, 32)));

    private static final List<Case> SLOW_DISK_CASES = List.of(
            new Case("slow disk: sends/s, 1 in flight", system -> system.sendsPerSecond(1)),
            new Case("slow disk: sends/s, 256 in flight", system -> system.sendsPerSecond(256)),
            latency("slow disk: p50 us, send to handler", 0, 1, MANY, 500));

    private static final List<Case> SERVICE_CASES = List.of(
            latency("p50 us, 50 queues, 200/s", 2, 50, ONE, 200),
            latency("p50 us, 1 pipelined handler, 500/s", 2, 1, PIPELINED, 500),
            latency("p50 us, 8 handlers, 5,000/s", 2, 1, EIGHT, 5_000),
            new Case(
                    "handled/s, 1 handler of 5 ms",
                    system -> system.handledPerSecond(2, BLOCKING, Duration.ofMillis(5), 500)),
            new Case(
                    "handled/s, 1 handler of 5 ms, prefetch 1",
                    system -> system.handledPerSecond(2, new Handlers(1, 1, true), Duration.ofMillis(5), 500)),
            new Case(
                    "handled/s, 1 handler of 5 ms, pipelined",
                    system -> system.handledPerSecond(2, PIPELINED, Duration.ofMillis(5), 500)),
            new Case(
                    "handled/s, 50 queues with such a handler",
                    system -> system.handledPerSecond(2, 50, BLOCKING, Duration.ofMillis(5), 8_000)),
            new Case("sends/s, 1 KiB to 50 queues", system -> system.sendsPerSecondToMany(2, 50, 1 << 10, 256)));

    static final List<Case> EMBEDDED_CASES = List.of(
            latency("p50 us, send to handler, 100/s", 0, 1, EIGHT, 100),
            latency("p50 us, send to handler, 2,000/s", 0, 1, EIGHT, 2_000),
            new Case("sends/s, 1 in flight", system -> system.sendsPerSecond(1)),
            new Case("sends/s, 16 threads", system -> system.fleetSendsPerSecond(16)),
            new Case("sends/s, 256 in flight", system -> system.sendsPerSecond(256)),
            new Case("handled/s, 8 handlers", system -> system.handledPerSecond(0, EIGHT, Duration.ZERO, 40_000)));

    private static Case latency(String label, int delayMillis, int queues, Handlers handlers, int perSecond) {
        return new Case(
                label,
                system -> system.sendToHandler(delayMillis, queues, handlers, perSecond)
                        .p50Micros());
    }

    private static Case inOrder(String label, Order order, int backlog) {
        return new Case(
                "handled/s in order, 2 ms away, " + label,
                system -> system.handledPerSecond(2, new Handlers(8, PREFETCH, false, order), Duration.ZERO, backlog));
    }

    @TempDir
    Path directory;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void sendsAndWorkers() throws Exception {
        compare(CASES, Map.of());
    }

    /** Each fsync takes 2 ms longer, as on a cloud disk. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void onSlowDisks() throws Exception {
        compare(SLOW_DISK_CASES, slowDisks());
    }

    /** Many listeners, light traffic and slow disks. The clients are 2 ms away unless a case says otherwise. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void asAnOrdinaryService() throws Exception {
        compare(SERVICE_CASES, slowDisks());
    }

    /** On slow disks, RaftQueue's senders and handlers run inside a follower, and then inside the leader. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void insideEmbeddedMembers() throws Exception {
        List<Case> cases = Case.selected(EMBEDDED_CASES);
        Map<String, String> disk = slowDisks();
        try (var rabbit = startRabbit(disk);
                var theirs = rabbit == null ? null : new Workloads(rabbit.leaderPort(), RabbitClient::new);
                var ours =
                        new EmbeddedCluster(directory.resolve("ours"), LoadJvm.shippedJar(), disk, /* tls= */ false)) {
            InterleavedComparison.warmUp(turns -> measureInMembers(cases, ours, null, turns));
            InterleavedComparison.compareWith(nameOf(rabbit), turns -> measureInMembers(cases, ours, theirs, turns));
        }
    }

    private static void measureInMembers(
            List<Case> cases, EmbeddedCluster ours, @Nullable Workloads theirs, InterleavedComparison turns)
            throws Exception {
        for (Case each : cases) {
            double inFollower = ours.measure(each, Role.FOLLOWER);
            double baseline = theirs == null ? Double.NaN : each.measurement().of(theirs);
            turns.addSample("follower: " + each.label(), inFollower, baseline);
            turns.addSample("leader: " + each.label(), ours.measure(each, Role.LEADER), baseline);
        }
    }

    private @Nullable RabbitCluster startRabbit(Map<String, String> disk) throws Exception {
        String bin = System.getProperty("rabbitmq.bin");
        return bin == null ? null : new RabbitCluster(directory.resolve("rabbit"), Path.of(bin), disk);
    }

    private static String nameOf(@Nullable RabbitCluster rabbit) {
        return rabbit == null ? "" : "RabbitMQ " + rabbit.version();
    }

    private Map<String, String> slowDisks() throws Exception {
        return FaultyDisk.below(directory, directory)
                .slowFsync(Duration.ofMillis(2))
                .environment();
    }

    private void compare(List<Case> cases, Map<String, String> disk) throws Exception {
        Map<String, String> environment = new HashMap<>(disk);
        environment.putAll(ShippedCluster.SMALL_HEAP);
        try (var rabbit = startRabbit(disk);
                var theirs = rabbit == null ? null : new Workloads(rabbit.leaderPort(), RabbitClient::new);
                var cluster = new ShippedCluster(directory.resolve("ours"), environment);
                var ours = new Workloads(cluster.leader().port(), RaftQueueBrokerClient::new)) {
            Case.compare(cases, ours, nameOf(rabbit), theirs);
        }
    }
}
