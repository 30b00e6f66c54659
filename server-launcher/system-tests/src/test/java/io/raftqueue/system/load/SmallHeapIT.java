package io.raftqueue.system.load;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Large requests and responses on nodes with a small heap. */
class SmallHeapIT extends ProcessFixture {
    private static final List<byte[]> BATCH = Collections.nCopies(16, new byte[1_000_000]);
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private static final int LARGE_MESSAGES = 40;
    private static final int READERS = 120;
    private static final String REQUEST_SUFFIX = " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
    private static final List<String> READER_REQUESTS = List.of(
            ("GET /queues/large/messages?limit=100" + REQUEST_SUFFIX).repeat(4),
            "POST /queues/large/receive?max=100" + REQUEST_SUFFIX,
            "POST /queues/large/lease?max=100" + REQUEST_SUFFIX);

    private final ProcessCluster cluster =
            new ProcessCluster(processes, 3, Launch.plain().withJvmFlags("-Xmx128m"));

    /** Sends one batch through each of these nodes at the same time. */
    private void sendThrough(int... nodes) {
        List<RaftQueueClient> clients = new ArrayList<>();
        try {
            List<CompletableFuture<List<Long>>> sends = new ArrayList<>();
            for (int node : nodes) {
                RaftQueueClient client = ProcessCluster.connect(TIMEOUT, "http://" + cluster.httpAddress(node));
                clients.add(client);
                RaftQueue<byte[]> queue = client.queue("large", PayloadCodec.bytes());
                sends.add(queue.sendAllAsync(BATCH));
            }
            sends.forEach(send -> assertThat(send.join()).hasSameSizeAs(BATCH));
        } finally {
            clients.forEach(RaftQueueClient::close);
        }
    }

    /** A batch of the default maximum size is larger than every network buffer and log cache here. */
    @Test
    @Tag("slow")
    void largeBatchesReplicateAndARestartedNodeCatchesUp() throws Exception {
        NodeProcess leader = cluster.start(0).awaitLeadership();
        NodeProcess follower = cluster.start(1);
        NodeProcess lagging = cluster.start(2);
        await().atMost(TIMEOUT).until(() -> leader.voters() == 3);

        sendThrough(1, 2);
        lagging.terminate();
        sendThrough(0);
        sendThrough(1);
        NodeProcess restarted = cluster.start(2);

        for (NodeProcess node : List.of(leader, follower, restarted)) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> node.get("/queues/large").json().path("depth").asInt() == 4 * BATCH.size());
            assertThat(node.err()).noneMatch(line -> line.contains("OutOfMemoryError"));
        }
    }

    /** Many clients concurrently request large messages, and never read the responses. */
    @Test
    @Tag("slow")
    void slowReadersNeitherExhaustMemoryNorLoseMessages() throws Exception {
        // The shipped options allow Undertow to free the readers' buffers without a warning of the JVM.
        String shipped = "@" + Path.of("dist/jit.options").toAbsolutePath();
        NodeProcess node = processes.startSingleNode(Launch.plain().withJvmFlags(shipped, "-Xmx128m"));
        for (int i = 0; i < LARGE_MESSAGES; i++) {
            assertStatus(201, node.post("/queues/large/messages", "é".repeat(500_000)));
        }
        List<Socket> readers = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            var reader = new Socket();
            reader.setReceiveBufferSize(4_096);
            reader.connect(new InetSocketAddress("localhost", node.http().port()));
            reader.getOutputStream()
                    .write(READER_REQUESTS.get(i % READER_REQUESTS.size()).getBytes(StandardCharsets.US_ASCII));
            readers.add(reader);
        }
        for (int i = 0; i < 100; i++) {
            assertStatus(201, node.send("meanwhile"));
        }
        for (Socket reader : readers) {
            reader.close();
        }
        eventually("all messages are requeued")
                .until(() -> node.get("/queues/large").json().path("depth").asInt() == LARGE_MESSAGES);
        assertThat(node.warnings()).isEmpty();
    }

    /** Every message has 20 headers. As objects, they would take ten times their encoded size, and each batch a quarter of the heap. */
    @Test
    @Tag("campaign")
    void acceptsConcurrentLargeBatchesWithManyHeaders() throws Exception {
        // As the Dockerfile starts it, and with the default heap of the harness.
        NodeProcess node = processes.startSingleNode(Launch.plain().withJvmFlags("-XX:+ExitOnOutOfMemoryError"));
        String headers = IntStream.range(0, 20)
                .mapToObj(i -> "\"h" + i + "\":\"v" + i + "\"")
                .collect(Collectors.joining(","));
        String body = "{\"messages\":["
                + String.join(",", Collections.nCopies(20_000, "{\"payload\":1,\"headers\":{" + headers + "}}"))
                + "]}";
        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        List<CompletableFuture<HttpResponse<String>>> responses = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            responses.add(client.sendAsync(batch(node, body), BodyHandlers.ofString()));
        }
        for (CompletableFuture<HttpResponse<String>> response : responses) {
            assertThat(response.get().statusCode()).as(response.get().body()).isIn(201, 429);
        }
        assertThat(responses).anyMatch(response -> response.join().statusCode() == 201);
        assertThat(node.terminate()).isZero();
    }

    private static HttpRequest batch(NodeProcess node, String body) {
        return HttpRequest.newBuilder(
                        URI.create("http://" + node.http() + "/queues/headers/messages:batch?timeout=60s"))
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build();
    }
}
