package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The day on which the consumers of one queue fail. Two clusters of three processes with 256 MB each run side by side. One
 * has a large backlog, and the other a small one of the same kind. A healthy queue is measured on both. The large cluster is
 * then killed, wiped, backed up and restored, and both backlogs are drained and checked.
 *
 * <p>{@code -Dbenchmark.kind=RETRIES}, {@code REMINDERS} or {@code GROUPS}; {@code -Dbenchmark.messages=N}. Retries and
 * reminders fall due {@code -Dbenchmark.due=SECONDS} after the start.
 */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
final class BadDayIT {
    private enum Kind {
        RETRIES,
        REMINDERS,
        GROUPS
    }

    private static final Kind KIND = Kind.valueOf(System.getProperty("benchmark.kind", "GROUPS"));
    private static final int LARGE = Integer.getInteger("benchmark.messages", 3_000_000);
    private static final int SMALL = 100_000;
    private static final int BATCH = 1_000;
    private static final int GROUPS = 100;
    private static final Duration SAMPLE = Duration.ofSeconds(Integer.getInteger("benchmark.seconds", 6));
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final byte[] PAYLOAD = new byte[100];

    /** The delays end within this time, in an order that has nothing to do with the log's. */
    private static final int SPREAD_MILLIS = 5_000;

    private final Instant due = Instant.now().plusSeconds(Integer.getInteger("benchmark.due", 360));

    @Test
    void healthyQueueBesideALargeBacklog(@TempDir Path directory) throws Exception {
        try (Site small = new Site(directory.resolve("small"));
                Site large = new Site(directory.resolve("large"))) {
            small.fill(SMALL);
            timed("filling", () -> large.fill(LARGE));
            InterleavedComparison.warmUp(turns -> {
                small.cyclesPerSecond();
                large.cyclesPerSecond();
            });
            InterleavedComparison.compareWith("small backlog", turns -> {
                turns.addSample("healthy queue, messages/s", large.cyclesPerSecond(), small.cyclesPerSecond());
                turns.addSample(
                        "longest send with a snapshot, ms", large.longestSendMillis(), small.longestSendMillis());
            });
            timed("kill -9 of the leader", () -> large.restart(large.cluster.leader()));
            timed("kill -9 of all", () -> large.restart(0, 1, 2));
            timed("a wiped member catches up", large::wipeFollower);
            timed("backup and restore", large::backUpAndRestore);
            await().atMost(PATIENCE).until(() -> small.isDue() && large.isDue());
            report("drained per second, large and small: %,.0f and %,.0f", large.drain(), small.drain());
            large.assertNoNodeRanOutOfMemory();
        }
    }

    /** For {@code -Dbenchmark.minutes}, 2,000 messages a second stay behind, and twice as many are consumed. */
    @Test
    void diskFollowsTheMessagesThatStayBehind(@TempDir Path directory) throws Exception {
        List<byte[]> payloads = Collections.nCopies(BATCH, new byte[1_000]);
        long seconds = TimeUnit.MINUTES.toSeconds(Integer.getInteger("benchmark.minutes", 10));
        double worst = 0;
        try (Site site = new Site(directory)) {
            long start = System.nanoTime();
            for (long batch = 1; batch <= 2 * seconds; batch++) {
                site.backlog.sendAll(payloads, payload -> SendOptions.none().delay(Duration.ofDays(7)));
                for (int i = 0; i < 2; i++) {
                    site.backlog.sendAll(payloads);
                    settle(site.backlog, lease(site.backlog), Settlement.ack());
                }
                double allowed = 3.0 * batch * BATCH * 1_000 + 256e6;
                worst = Math.max(worst, bytesIn(site.cluster.directory(0)) / allowed);
                TimeUnit.NANOSECONDS.sleep(start + batch * TimeUnit.SECONDS.toNanos(1) / 2 - System.nanoTime());
            }
            report(
                    "after %.0f s: %,d bytes for %,d of payloads; at most %.2f of 3 times those plus 256 MB",
                    (System.nanoTime() - start) / 1e9,
                    bytesIn(site.cluster.directory(0)),
                    2 * seconds * BATCH * 1_000,
                    worst);
            site.assertNoNodeRanOutOfMemory();
        }
    }

    private static long bytesIn(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    private interface Step {
        void run() throws Exception;
    }

    private static void timed(String name, Step step) throws Exception {
        long start = System.nanoTime();
        step.run();
        report("%s: %.1f s", name, (System.nanoTime() - start) / 1e9);
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private static void report(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }

    /** One cluster with its client. */
    private final class Site implements AutoCloseable {
        private final Launch launch = Launch.script(Path.of("queue")).with(Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m"));
        private final Processes processes;
        private final ThreeNodeCluster cluster;
        private final RaftQueueClient client;
        private final RaftQueue<byte[]> backlog;
        private final RaftQueue<byte[]> healthy;
        private final List<NodeProcess> ended = new ArrayList<>();
        private int count;

        Site(Path directory) throws IOException {
            processes = Processes.in(Files.createDirectories(directory));
            cluster = new ThreeNodeCluster(processes, 3, launch).startAll();
            client = RaftQueueClient.builder()
                    .to(cluster.httpAddress(0), cluster.httpAddress(1), cluster.httpAddress(2))
                    .timeout(Duration.ofMinutes(2))
                    .open();
            backlog = client.queue("backlog", PayloadCodec.bytes());
            healthy = client.queue("healthy", PayloadCodec.bytes());
        }

        void fill(int messages) throws InterruptedException {
            for (; count < messages; count += BATCH) {
                List<byte[]> payloads = IntStream.range(count, count + BATCH)
                        .mapToObj(n ->
                                ByteBuffer.allocate(PAYLOAD.length).putInt(n).array())
                        .toList();
                backlog.sendAll(payloads, payload -> options(number(payload)));
                for (int failed = 0; failed < BATCH && KIND == Kind.RETRIES; ) {
                    Duration delay = Duration.between(Instant.now(), dueAt(count / BATCH));
                    failed += settle(backlog, lease(backlog), Settlement.nack(delay, "connection refused"));
                }
            }
        }

        private SendOptions options(int number) {
            return switch (KIND) {
                case RETRIES -> SendOptions.none();
                case REMINDERS -> SendOptions.none().at(dueAt(number));
                case GROUPS -> SendOptions.none().group("group-" + number % GROUPS);
            };
        }

        private Instant dueAt(long number) {
            return due.plusMillis(number * 7_919 % SPREAD_MILLIS);
        }

        boolean isDue() throws IOException, InterruptedException {
            return stat("delayed") == 0;
        }

        private long stat(String name) throws IOException, InterruptedException {
            return cluster.node(0).get("/queues/backlog").json().required(name).asLong();
        }

        /** Sends 256 messages at a time, leases and acknowledges them. */
        double cyclesPerSecond() throws InterruptedException {
            long start = System.nanoTime();
            long done = 0;
            while (System.nanoTime() - start < SAMPLE.toNanos() / 2) {
                List<CompletableFuture<Long>> sends = new ArrayList<>();
                Collections.nCopies(256, PAYLOAD).forEach(payload -> sends.add(healthy.sendAsync(payload)));
                sends.forEach(CompletableFuture::join);
                done += settle(healthy, lease(healthy), Settlement.ack());
            }
            return done * 1e9 / (System.nanoTime() - start);
        }

        /** Sends one message at a time, while each node in turn writes a snapshot. */
        double longestSendMillis() {
            Semaphore started = new Semaphore(0);
            CompletableFuture<Void> snapshots = CompletableFuture.runAsync(() -> {
                started.acquireUninterruptibly();
                IntStream.range(0, 3).forEach(this::snapshot);
            });
            long start = System.nanoTime();
            long longest = 0;
            while (System.nanoTime() - start < SAMPLE.toNanos() || !snapshots.isDone()) {
                long sent = System.nanoTime();
                healthy.send(PAYLOAD);
                longest = Math.max(longest, System.nanoTime() - sent);
                started.release();
            }
            snapshots.join();
            healthy.purge();
            return longest / 1e6;
        }

        private void snapshot(int node) {
            await().atMost(PATIENCE)
                    .until(() -> cluster.node(node).post("/snapshot", "").status() / 100 == 2);
        }

        void restart(int... nodes) throws InterruptedException {
            for (int node : nodes) {
                kill(node);
            }
            for (int node : nodes) {
                rejoin(node);
            }
            for (int node : nodes) {
                awaitBacklog(cluster.node(node));
            }
        }

        private void kill(int node) throws InterruptedException {
            cluster.node(node).kill();
            ended.add(cluster.node(node));
        }

        private void rejoin(int node) {
            cluster.start(node, cluster.baseCommandLine(node) + " -paddr=" + cluster.httpAddress((node + 1) % 3));
        }

        void wipeFollower() throws InterruptedException, IOException {
            int follower = (cluster.leader() + 1) % 3;
            kill(follower);
            Processes.delete(cluster.directory(follower));
            rejoin(follower);
            awaitBacklog(cluster.node(follower));
            cluster.awaitFormed();
        }

        void backUpAndRestore() throws InterruptedException {
            for (String command :
                    List.of("backup day.backup --server=" + cluster.httpAddress(0), "restore day.backup restored")) {
                NodeProcess process = processes.start(command, launch);
                assertThat(process.awaitExit(PATIENCE)).as("%s", process).isZero();
            }
            NodeProcess restored = processes.start(
                    "-leader -id=restored -dir=restored -haddr=localhost:%s -raddr=localhost:%s"
                            .formatted(processes.freePort(), processes.freePort()),
                    launch);
            awaitBacklog(restored);
            restored.kill();
            ended.add(restored);
        }

        private void awaitBacklog(NodeProcess node) {
            await().atMost(PATIENCE).ignoreExceptions().until(() -> {
                var stats = node.get("/queues/backlog").json();
                return node.get("/readyz").status() == 200
                        && stats.path("depth").asLong() + stats.path("delayed").asLong() == count;
            });
        }

        /** Checks that every message arrives once, and in the order of its queue or group. Returns the rate. */
        double drain() throws IOException, InterruptedException {
            BitSet seen = new BitSet(count);
            int[] next = new int[GROUPS];
            int sequences = KIND == Kind.GROUPS ? GROUPS : 1;
            long start = System.nanoTime();
            for (int drained = 0; drained < count; ) {
                List<Delivery<byte[]>> deliveries = lease(backlog);
                for (Delivery<byte[]> delivery : deliveries) {
                    int number = number(delivery.payload());
                    if (number / sequences != next[number % sequences]++) {
                        throw new AssertionError("message " + number + " is out of order");
                    }
                    seen.set(number);
                }
                drained += settle(backlog, deliveries, Settlement.ack());
            }
            double rate = count * 1e9 / (System.nanoTime() - start);

            assertThat(seen.cardinality()).isEqualTo(count);
            assertThat(stat("acked")).isEqualTo(stat("sent"));
            return rate;
        }

        void assertNoNodeRanOutOfMemory() {
            IntStream.range(0, 3).mapToObj(cluster::node).forEach(ended::add);
            ended.forEach(node -> assertThat(node.err()).noneMatch(line -> line.contains("OutOfMemoryError")));
        }

        @Override
        public void close() throws IOException {
            client.close();
            processes.cleanUp();
        }
    }

    private static int number(byte[] payload) {
        return ByteBuffer.wrap(payload).getInt();
    }

    private static List<Delivery<byte[]>> lease(RaftQueue<byte[]> queue) throws InterruptedException {
        List<Delivery<byte[]>> deliveries =
                queue.lease(BATCH, Duration.ofSeconds(30)).all();
        assertThat(deliveries).as("deliveries of queue %s", queue.name()).isNotEmpty();
        return deliveries;
    }

    private static int settle(RaftQueue<byte[]> queue, List<Delivery<byte[]>> deliveries, Settlement how) {
        queue.settleAsync(deliveries.stream().map(Delivery::receipt).toList(), how)
                .join();
        return deliveries.size();
    }
}
