package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Worker;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.ReverseProxy;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.traffic.ClientThreads;
import io.raftqueue.system.traffic.LongPoll;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures outcomes on three processes with 256 MB each, with fsync. {@code -Dbenchmark.messages} scales the numbers of
 * outcomes, {@code -Dbenchmark.rounds} sets the number of samples of a rate, {@code -Dbenchmark.waiters} that of the callers, and
 * {@code -Dbenchmark.seconds} for how long their latency is measured.
 */
@Tag("benchmark")
@Timeout(900)
final class OutcomesIT {
    private static final int MILLION = Integer.getInteger("benchmark.messages", 1_000_000);
    private static final int WAITERS = Integer.getInteger("benchmark.waiters", 10_000);
    private static final int SECONDS = Integer.getInteger("benchmark.seconds", 15);
    private static final int JOBS_PER_SECOND = 200;
    private static final int CHUNK = Math.min(10_000, MILLION / 10);
    private static final PayloadCodec<String> TEXT = PayloadCodec.string();
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path directory;

    private ShippedCluster cluster;
    private RaftQueueClient client;

    @BeforeEach
    void start() throws IOException {
        cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
        client = connect(cluster.addresses());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        cluster.close();
    }

    private static RaftQueueClient connect(String... addresses) {
        return ProcessCluster.connect(Duration.ofMinutes(2), addresses);
    }

    private static void print(String format, Object... arguments) {
        System.out.println(String.format(Locale.ROOT, format, arguments));
    }

    private static double secondsSince(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    private RaftQueue<String> queue(String name, String keepOutcomes) {
        RaftQueue<String> queue = client.queue(name, TEXT);
        queue.changeSettings(Map.of("keepOutcomes", keepOutcomes, "lease", "10m"));
        return queue;
    }

    private static String resultOf(long id) {
        return id + " ".repeat(100);
    }

    /** Sends and acknowledges jobs in large batches. */
    private void finish(RaftQueue<String> queue, int count, boolean withResults) throws Exception {
        long start = System.nanoTime();
        Callable<Void> chunk = () -> {
            queue.sendAll(Collections.nCopies(CHUNK, "j"));
            for (int left = CHUNK; left > 0; ) {
                Deliveries<String> batch = queue.lease(Math.min(left, 1_000), Duration.ofSeconds(1));
                if (withResults) {
                    batch.all().forEach(job -> job.setResult(resultOf(job.id()), TEXT));
                }
                assertThat(batch.ackAll()).isEmpty();
                left -= batch.all().size();
            }
            return null;
        };
        ClientThreads.runAll(8, Collections.nCopies(count / CHUNK, chunk));
        print(
                "%,d jobs of %s in %.0f s; the leader's heap holds %.0f MB",
                count, queue.name(), secondsSince(start), cluster.liveHeap() / 1e6);
    }

    @Test
    void millionsAreRememberedAndAcksGoOnBeyondTheCapacity() throws Exception {
        RaftQueue<String> plain = queue("plain", "1d");
        RaftQueue<String> results = queue("results", "1d");
        finish(plain, 20 * MILLION, false);
        finish(results, 2 * MILLION, true);
        long start = System.nanoTime();
        cluster.restart();
        assertRemembered(client);
        print("remembered %.0f s after kill -9 of all nodes", secondsSince(start));
        succeeds("backup outcomes.backup --server=" + cluster.leader());
        succeeds("restore outcomes.backup restored");
        NodeSpec node = NodeSpec.onFreePorts("new01", "restored");
        try (NodeProcess unused = launch(node.flagsAmong(List.of(node)));
                RaftQueueClient restored = connect(node.httpAddress())) {
            assertRemembered(restored);
            print(
                    "remembered after a restore from %.0f MB",
                    directory.resolve("outcomes.backup").toFile().length() / 1e6);
        }

        finish(results, MILLION, true);
        long known = sample(3L * MILLION)
                .filter(id -> results.outcome(id).state() == State.DONE)
                .count();
        print(
                "about %,d of %,d results are kept",
                3L * MILLION * known / sample(1).count(), 3 * MILLION);
        assertThat(results.outcome(3L * MILLION).result(TEXT)).isEqualTo(resultOf(3L * MILLION));
        assertThat(plain.outcome(1).state()).isEqualTo(State.DONE);
    }

    /** Returns ids from 1 to the last, evenly spread. */
    private static LongStream sample(long last) {
        return LongStream.rangeClosed(0, 300).map(i -> 1 + (last - 1) * i / 300);
    }

    private static void assertRemembered(RaftQueueClient via) {
        sample(20L * MILLION)
                .forEach(id ->
                        assertThat(via.queue("plain", TEXT).outcome(id).state()).isEqualTo(State.DONE));
        sample(2L * MILLION)
                .forEach(id -> assertThat(via.queue("results", TEXT).outcome(id).result(TEXT))
                        .isEqualTo(resultOf(id)));
    }

    private NodeProcess launch(String command) {
        return NodeProcess.start(directory, command, ShippedCluster.SCRIPT.with(ShippedCluster.SMALL_HEAP));
    }

    private void succeeds(String command) throws InterruptedException {
        try (NodeProcess process = launch(command)) {
            assertThat(process.awaitExit(Duration.ofMinutes(5)))
                    .as(process::toString)
                    .isZero();
        }
    }

    @Test
    void workerBesideOneWithoutOutcomes() throws Exception {
        RaftQueue<String> off = queue("off", "0");
        RaftQueue<String> on = queue("on", "1h");
        InterleavedComparison.Round round = turns -> {
            double plain = rate(on, false);
            double baseline = rate(off, false);
            turns.addSample("jobs/s with outcomes", plain, baseline);
            turns.addSample("jobs/s with results of 100 B", rate(on, true), baseline);
        };
        InterleavedComparison.warmUp(round);
        InterleavedComparison.compareWith("without outcomes", round);
    }

    private static double rate(RaftQueue<String> queue, boolean withResults) throws InterruptedException {
        int count = 5 * CHUNK;
        for (int sent = 0; sent < count; sent += CHUNK) {
            queue.sendAll(Collections.nCopies(CHUNK, "x".repeat(100)));
        }
        var handled = new Semaphore(0);
        long start = System.nanoTime();
        try (Worker unused = queue.subscribe(8, job -> {
            if (withResults) {
                job.setResult(job.payload(), TEXT);
            }
            handled.release();
        })) {
            assertThat(handled.tryAcquire(count, 2, TimeUnit.MINUTES)).isTrue();
        }
        return count / secondsSince(start);
    }

    @Test
    void javaCallersWaitThroughAProxy() throws Exception {
        try (ReverseProxy proxy = proxy();
                RaftQueueClient callers = connect(proxy.address())) {
            RaftQueue<String> jobs = callers.queue("jobs", TEXT);
            measureWaits(
                    "in Java",
                    id -> jobs.outcomeAsync(id, Duration.ofMinutes(10)).thenApply(OutcomesIT::number));
        }
    }

    private static Long number(MessageOutcome outcome) {
        return outcome.result(Long.class);
    }

    /** Each connection takes two of a proxy's file descriptors, so two proxies share them. */
    @Test
    void httpCallersWaitThroughAProxy() throws Exception {
        try (ReverseProxy even = proxy();
                ReverseProxy odd = proxy()) {
            measureWaits(
                    "over HTTP",
                    id -> longPoll(URI.create((id % 2 == 0 ? even : odd).address() + "/queues/jobs/messages/" + id
                            + "/outcome?wait=45s")));
        }
    }

    private static CompletableFuture<Long> longPoll(URI uri) {
        return LongPoll.start("GET", uri).response().thenCompose(response -> {
            assertThat(response).startsWith("HTTP/1.1 200");
            try {
                JsonNode outcome = JSON.readTree(response.substring(response.indexOf('{')));
                return List.of("ready", "leased").contains(outcome.path("state").asText())
                        ? longPoll(uri)
                        : CompletableFuture.completedFuture(
                                outcome.path("result").asLong());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private ReverseProxy proxy() {
        int port = FreePorts.one();
        String servers = Stream.of(cluster.addresses())
                .map(address ->
                        "    server " + address.replace(':', '-') + " " + address.replace("localhost", "127.0.0.1"))
                .collect(Collectors.joining("\n"));
        return ReverseProxy.haproxy(port, """
                global
                    maxconn %d
                defaults
                    mode http
                    timeout connect 5000
                    timeout client 50000
                    timeout server 50000
                listen nodes
                    bind 127.0.0.1:%d
                %s
                """.formatted(WAITERS / 2 + 500, port, servers));
    }

    /**
     * Counts from the call of the ack, so its commit is included. The first fifth of the jobs warms up.
     *
     * @param waiter completes with the result of a job, which is its id
     */
    private void measureWaits(String label, LongFunction<CompletableFuture<Long>> waiter) throws Exception {
        RaftQueue<String> jobs = queue("jobs", "1h");
        Map<Long, CompletableFuture<Long>> arrivals = new HashMap<>();
        for (long id : jobs.sendAll(Collections.nCopies(WAITERS, "job"))) {
            arrivals.put(id, waiter.apply(id).thenApply(result -> {
                assertThat(result).isEqualTo(id);
                return System.nanoTime();
            }));
            FaultProxy.parkUntil(System.nanoTime() + 400_000);
        }
        List<Delivery<String>> leased = new ArrayList<>();
        while (leased.size() < WAITERS) {
            leased.addAll(jobs.lease(1_000, Duration.ofSeconds(1)).all());
        }
        int paced = Math.min(WAITERS, SECONDS * JOBS_PER_SECOND);
        List<CompletableFuture<Double>> latencies = new ArrayList<>();
        long start = System.nanoTime() + TimeUnit.SECONDS.toNanos(2);
        for (int i = 0; i < WAITERS; i++) {
            FaultProxy.parkUntil(start
                    + Math.min(i, paced) * 1_000_000_000L / JOBS_PER_SECOND
                    + Math.max(0, i - paced) * 1_000_000L);
            Delivery<String> job = leased.get(i);
            job.setResult(job.id());
            long ackedAt = System.nanoTime();
            latencies.add(job.ackAsync().thenCombine(arrivals.get(job.id()), (acked, at) -> (at - ackedAt) / 1e6));
        }
        List<Double> all = latencies.stream().map(CompletableFuture::join).toList();
        List<Double> millis = all.subList(paced / 5, paced).stream().sorted().toList();
        print(
                "%,d callers %s have their outcome after %.1f ms (median), %.1f ms (p99), at most %.1f ms; %d of %,d after more than 50 ms",
                WAITERS,
                label,
                millis.get(millis.size() / 2),
                millis.get(millis.size() * 99 / 100),
                Collections.max(millis),
                millis.stream().filter(each -> each > 50).count(),
                millis.size());
    }

    @Test
    void expiryFreesHeapAndDisk() throws Exception {
        RaftQueue<String> results = queue("results", "1d");
        finish(results, MILLION, true);
        long heap = cluster.liveHeap();
        long disk = cluster.diskBytes();
        long start = System.nanoTime();
        results.changeSettings(Map.of("keepOutcomes", "1s"));
        await().atMost(Duration.ofMinutes(2))
                .until(() -> results.outcome(MILLION).state() == State.UNKNOWN && cluster.diskBytes() < 60 << 20);
        print(
                "%.0f s after expiry: heap from %.0f to %.0f MB, log from %.0f to %.0f MB",
                secondsSince(start), heap / 1e6, cluster.liveHeap() / 1e6, disk / 1e6, cluster.diskBytes() / 1e6);
    }
}
