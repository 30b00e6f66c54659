package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.Delivery;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.TenantStatus;
import io.raftqueue.Worker;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FaultProxy;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the fairness and the cost of tenants on three processes with 256 MB each. Workers are 2 ms away, messages have
 * 100 bytes, and fsync is on. {@code -Dbenchmark.messages=N} scales the backlogs.
 */
@Tag("benchmark")
final class TenantsIT {
    private static final int MILLION = Integer.getInteger("benchmark.messages", 1_000_000);
    private static final Duration SAMPLE = Duration.ofSeconds(Integer.getInteger("benchmark.seconds", 6));
    private static final int HANDLERS = 8;
    private static final long JOB_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final String PAYLOAD = "x".repeat(100);
    private static final String NEWCOMER = "newcomer";
    private static final ObjectMapper JSON = new ObjectMapper();

    private ShippedCluster cluster;
    private FaultProxy link;
    private RaftQueueClient near;
    private RaftQueueClient distant;
    private HttpClient http;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
        link = FaultProxy.tcp(cluster.leader().toString()).delay(Duration.ofMillis(2));
        near = RaftQueueClient.builder().to("http://" + cluster.leader()).open();
        distant = RaftQueueClient.builder().to("http://" + link.address()).open();
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    }

    @AfterEach
    void stop() throws IOException {
        near.close();
        distant.close();
        link.close();
        cluster.close();
    }

    private static SendOptions of(String tenant) {
        return SendOptions.none().tenant(tenant);
    }

    private static void print(String format, Object... arguments) {
        System.out.println(String.format(Locale.ROOT, format, arguments));
    }

    private static void work(long nanos) {
        FaultProxy.parkUntil(System.nanoTime() + nanos);
    }

    /** Returns the queue as the workers see it. */
    private RaftQueue<String> fill(String name, int count, LongFunction<SendOptions> options) {
        RaftQueue<String> queue = near.queue(name, PayloadCodec.string());
        var number = new AtomicLong();
        for (int sent = 0; sent < count; sent += 2_000) {
            queue.sendAll(
                    Collections.nCopies(Math.min(2_000, count - sent), PAYLOAD),
                    payload -> options.apply(number.getAndIncrement()));
        }
        return distant.queue(name, PayloadCodec.string());
    }

    @Test
    void newcomerBehindAFlood() throws Exception {
        RaftQueue<String> plain = fill("plain", MILLION, i -> of("flood"));
        measureNewcomers("plain", plain);
        measureNewcomers("pipelined", plain.pipelined());
        measureNewcomersOverSqs(plain);
        long start = System.nanoTime();
        print("purged %,d in %.1f s", plain.purgeTenant("flood"), (System.nanoTime() - start) / 1e9);

        RaftQueue<String> grouped = fill("grouped", MILLION, i -> of("flood").group("group-" + i % 1_000));
        measureNewcomers("in 1,000 groups", grouped);
        measureNewcomers("in 1,000 groups, pipelined", grouped.pipelined());
    }

    private void measureNewcomers(String label, RaftQueue<String> queue) throws Exception {
        BlockingQueue<Long> started = new LinkedBlockingQueue<>();
        try (Worker unused = queue.subscribe(HANDLERS, delivery -> handle(delivery.payload(), started))) {
            measureNewcomers(label, started, () -> queue.send(NEWCOMER, of(NEWCOMER + System.nanoTime())));
        }
    }

    private static void handle(String payload, BlockingQueue<Long> started) {
        if (payload.equals(NEWCOMER)) {
            started.add(System.nanoTime());
        }
        work(JOB_NANOS);
    }

    private static void measureNewcomers(String label, BlockingQueue<Long> started, Callable<?> send) throws Exception {
        List<Double> millis = new ArrayList<>();
        work(SAMPLE.toNanos() / 2);
        for (int i = 0; i < 60; i++) {
            long start = System.nanoTime();
            send.call();
            millis.add((started.take() - start) / 1e6);
        }
        List<Double> warm = millis.subList(10, millis.size());
        print(
                "a newcomer starts, %s: after %.0f ms (median), at most %.0f ms",
                label, InterleavedComparison.median(warm), Collections.max(warm));
    }

    private void measureNewcomersOverSqs(RaftQueue<String> queue) throws Exception {
        queue.changeSettings(Map.of("fairReceives", "true"));
        BlockingQueue<Long> started = new LinkedBlockingQueue<>();
        var running = new AtomicBoolean(true);
        Callable<Void> consumer = () -> {
            while (running.get()) {
                for (JsonNode message :
                        sqs(queue, "ReceiveMessage", "\"WaitTimeSeconds\":1").path("Messages")) {
                    handle(message.path("Body").asText(), started);
                    sqs(queue, "DeleteMessage", "\"ReceiptHandle\":" + message.path("ReceiptHandle"));
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(HANDLERS);
        List<Future<Void>> consumers = Collections.nCopies(HANDLERS, consumer).stream()
                .map(threads::submit)
                .toList();
        measureNewcomers(
                "over SQS",
                started,
                () -> sqs(queue, "SendMessage", "\"MessageBody\":\"" + NEWCOMER + "\",\"MessageGroupId\":\"new\""));
        running.set(false);
        for (Future<Void> each : consumers) {
            each.get();
        }
        threads.shutdown();
    }

    private JsonNode sqs(RaftQueue<String> queue, String action, String fields)
            throws IOException, InterruptedException {
        String body = "{\"QueueUrl\":\"http://localhost/000000000000/" + queue.name() + "\"," + fields + "}";
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create("http://" + link.address()))
                        .header("X-Amz-Target", "AmazonSQS." + action)
                        .header("Content-Type", "application/x-amz-json-1.0")
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JSON.readTree(response.body());
    }

    private enum Jobs {
        QUICK,
        SLOW,
        FAILING
    }

    /**
     * @param leasesBeyondShare how far tenant 0 was above a tenth of the leases, at most
     */
    private record Shares(Map<String, Long> handled, double leasesBeyondShare) {
        long ofOthers() {
            return handled.values().stream().mapToLong(Long::longValue).sum() - handled.getOrDefault("0", 0L);
        }
    }

    @Test
    void sharesOfTenTenants() {
        share(Jobs.QUICK);
        share(Jobs.FAILING);
        Shares equal = share(Jobs.QUICK);
        double all = equal.ofOthers() + equal.handled().get("0");
        print(
                "ten tenants get %.2f to %.2f %% of %,.0f jobs/s",
                100 * Collections.min(equal.handled().values()) / all,
                100 * Collections.max(equal.handled().values()) / all,
                all / SAMPLE.toSeconds());
        Shares failing = share(Jobs.FAILING);
        print("beside one whose jobs fail, the others keep %.2f", (double) failing.ofOthers() / equal.ofOthers());
        Shares slow = share(Jobs.SLOW);
        print(
                "one whose jobs take 100 times as long holds at most %.1f leases beyond its share; the others keep %.2f",
                slow.leasesBeyondShare(), (double) slow.ofOthers() / equal.ofOthers());
    }

    /** @param jobs those of tenant 0 */
    private Shares share(Jobs jobs) {
        RaftQueue<String> queue = fill("shares", (int) (3_000 * SAMPLE.toSeconds()), i -> of(Long.toString(i % 10)));
        Map<String, Long> handled = new ConcurrentHashMap<>();
        double beyondShare = 0;
        Map<String, Long> sample;
        try (Worker unused = queue.subscribe(HANDLERS, delivery -> handle(delivery, jobs, handled))) {
            work(SAMPLE.toNanos() / 3);
            handled.clear();
            for (long end = System.nanoTime() + SAMPLE.toNanos(); System.nanoTime() - end < 0; work(10 * JOB_NANOS)) {
                List<TenantStatus> tenants = queue.tenants(10);
                double share = tenants.stream().mapToLong(TenantStatus::leased).sum() / 10.0;
                for (TenantStatus tenant : tenants) {
                    beyondShare = Math.max(beyondShare, tenant.name().equals("0") ? tenant.leased() - share : 0);
                }
            }
            sample = Map.copyOf(handled);
        }
        queue.purge();
        return new Shares(sample, beyondShare);
    }

    private static void handle(Delivery<String> delivery, Jobs jobs, Map<String, Long> handled) {
        String tenant = delivery.message().tenant();
        Jobs own = tenant.equals("0") ? jobs : Jobs.QUICK;
        work(own == Jobs.SLOW ? 100 * JOB_NANOS : JOB_NANOS);
        handled.merge(tenant, 1L, Long::sum);
        if (own == Jobs.FAILING) {
            delivery.nack("connection refused");
        }
    }

    @Test
    void drainRatesBesideGroups() throws Exception {
        int count = MILLION / 10;
        InterleavedComparison.Round round = comparison -> {
            double grouped = drain(count, i -> SendOptions.none().group("group-" + i % 10_000));
            comparison.addSample("1 tenant, messages/s", drain(count, i -> of("tenant")), grouped);
            comparison.addSample("10,000 tenants, messages/s", drain(count, i -> of("tenant-" + i % 10_000)), grouped);
        };
        InterleavedComparison.warmUp(round);
        InterleavedComparison.compareWith("10,000 groups", round);
    }

    @Test
    void largeBacklogs() throws InterruptedException {
        for (int tenants : new int[] {1, 100_000}) {
            LongFunction<SendOptions> options = i -> of("tenant-" + i % tenants);
            drain(MILLION / 5, options);
            double large = drain(2 * MILLION, options);
            double small = drain(MILLION / 5, options);
            print(
                    "%,d tenants: %,d messages drain at %,.0f/s, and each takes %.2f times as long as among a tenth",
                    tenants, 2 * MILLION, large, small / large);
        }
    }

    /** Returns the rate at which no-op handlers empty a backlog. */
    private double drain(int count, LongFunction<SendOptions> options) throws InterruptedException {
        RaftQueue<String> queue = fill("drained", count, options);
        var left = new CountDownLatch(count);
        long start = System.nanoTime();
        try (Worker unused = queue.subscribe(HANDLERS, delivery -> left.countDown())) {
            left.await();
            return count * 1e9 / (System.nanoTime() - start);
        }
    }

    @Test
    void tenantThatFillsTheHeap() {
        RaftQueue<String> queue = near.queue("full", PayloadCodec.string());
        var sent = new LongAdder();
        assertThatThrownBy(() -> {
                    while (sent.sum() < 100L * MILLION) {
                        fill(queue.name(), 2_000, i -> of("flood"));
                        sent.add(2_000);
                    }
                })
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("tenant flood");
        fill(queue.name(), 20_000, i -> of("tenant-" + i % 100));
        await().until(() -> "heap".equals(queue.tenants(1).get(0).refusedBy()));
        print("one tenant was refused at %,d messages, and 100 others still sent", sent.sum());
    }
}
