package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.internal.base.text.HostPort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the SQS protocol with 100-byte messages over 64 connections. Requests are JSON and carry an invocation id, as
 * those of SDKs do. {@code -Dsqs.peer=HOST:PORT} names another SQS server to compare batches with.
 */
@Tag("benchmark")
final class SqsRatesIT {
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("benchmark.seconds", 4));
    private static final String BODY = "x".repeat(100);

    @TempDir
    Path directory;

    private static String request(String action, String json) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return "POST / HTTP/1.1\r\nHost: localhost\r\nX-Amz-Target: AmazonSQS." + action
                + "\r\nContent-Type: application/x-amz-json-1.0\r\namz-sdk-invocation-id: "
                + new UUID(random.nextLong(), random.nextLong()) + "\r\nContent-Length: " + json.length() + "\r\n\r\n"
                + json;
    }

    private static String onQueue(String action, String queue, String fields) {
        return request(action, "{\"QueueUrl\":\"http://localhost/000000000000/" + queue + "\"," + fields + "}");
    }

    private static void create(HostPort server, String queue) throws IOException {
        String create = request("CreateQueue", "{\"QueueName\":\"" + queue + "\"}");
        while (HttpLoad.perSecond(server, 1, create, Duration.ofMillis(200)) == 0) {
            System.out.println("waiting for " + server);
        }
    }

    @Test
    void batchesVersusAPeer() throws Exception {
        String address = System.getProperty("sqs.peer");
        HostPort peer = address == null ? null : HostPort.parse(address, HostPort.Use.CONNECT);
        try (var one = new ShippedCluster(directory.resolve("one"), Map.of(), 1);
                var three = new ShippedCluster(directory.resolve("three"))) {
            InterleavedComparison.Round round = turns -> {
                double baseline = peer == null ? Double.NaN : deletedPerSecond(peer);
                turns.addSample("send, receive, delete: one node", deletedPerSecond(one.leader()), baseline);
                turns.addSample("send, receive, delete: three nodes", deletedPerSecond(three.leader()), baseline);
            };
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith("peer", round);
        }
    }

    private static double deletedPerSecond(HostPort server) throws IOException {
        create(server, "batches");
        long[] deleted = {0};
        HttpLoad.perSecond(server, 64, () -> new Cycle(deleted), TIME);
        assertThat(deleted[0]).isPositive();
        return deleted[0] * 1e9 / TIME.toNanos();
    }

    /** Sends ten messages, receives up to ten, and deletes those. */
    private static final class Cycle implements UnaryOperator<String> {
        private static final String RECEIPT = "\"ReceiptHandle\":";
        private static final String TEN_MESSAGES = tenMessages();

        private final long[] deleted;
        private int step;
        private int deleting;

        Cycle(long[] deleted) {
            this.deleted = deleted;
        }

        private static String tenMessages() {
            var entries = new StringJoiner(",", "\"Entries\":[", "]");
            for (int i = 0; i < 10; i++) {
                entries.add("{\"Id\":\"" + i + "\",\"MessageBody\":\"" + BODY + "\"}");
            }
            return entries.toString();
        }

        @Override
        public String apply(String response) {
            step = (step + 1) % 3;
            if (step == 2) {
                return onQueue("ReceiveMessage", "batches", "\"MaxNumberOfMessages\":10");
            } else if (step == 0 && response.contains(RECEIPT)) {
                return delete(response);
            }
            step = 1;
            deleted[0] += deleting;
            deleting = 0;
            return onQueue("SendMessageBatch", "batches", TEN_MESSAGES);
        }

        private String delete(String received) {
            var entries = new StringJoiner(",", "\"Entries\":[", "]");
            for (int at = received.indexOf(RECEIPT); at >= 0; at = received.indexOf(RECEIPT, at + 1)) {
                int end = received.indexOf('"', at + RECEIPT.length() + 1);
                entries.add("{\"Id\":\"" + deleting++ + "\"," + received.substring(at, end + 1) + "}");
            }
            return onQueue("DeleteMessageBatch", "batches", entries.toString());
        }
    }
}
