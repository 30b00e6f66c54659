package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how long a new tenant waits behind a flood, on three processes with 256 MB each. Workers are 2 ms away, messages have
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

    @SuppressWarnings("AnnotateFormatMethod") // this module lacks the annotation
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
}
