package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Legal requests that are large for the node's heap of 64 MB. The node exits at its first OutOfMemoryError. */
@Tag("slow")
class LargeRequestsIT extends ProcessFixture {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Messages of 100 kB, just below the largest batch for this heap. */
    private static final int BATCH = 80;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final NodeSpec spec = NodeSpec.onFreePorts("node01");

    private NodeProcess start() {
        return processes
                .start("-leader " + spec.flags(), Launch.plain().withJvmFlags("-Xmx64m", "-XX:+ExitOnOutOfMemoryError"))
                .awaitLeadership();
    }

    private RaftQueueClient client() {
        return RaftQueueClient.builder().to(spec.httpAddress()).open();
    }

    private HttpResponse<String> request(String method, String path, String body) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create("http://" + spec.httpAddress() + path))
                        .timeout(PATIENCE)
                        .header("Content-Type", "application/json")
                        .method(method, BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    @Test
    void deliversMessagesWithLargeHeaders() throws Exception {
        NodeProcess node = start();
        try (RaftQueueClient client = client()) {
            RaftQueue<String> queue =
                    client.queue("jobs", PayloadCodec.string()).withTimeout(PATIENCE);
            SendOptions options = SendOptions.none().header("context", "x".repeat(60_000));
            for (int i = 0; i < 60; i++) {
                queue.sendAll(Collections.nCopies(20, "job"), payload -> options);
            }

            assertThat(request("GET", "/queues/jobs/messages?limit=100", "")
                            .body()
                            .length())
                    .isBetween(60_000, 5_000_000);
            assertThat(request("POST", "/queues/jobs/receive?max=100", "")
                            .body()
                            .length())
                    .isBetween(60_000, 5_000_000);
            assertThat(queue.pollAsync(1_000, Duration.ZERO).get().messages()).hasSizeBetween(1, 70);
            long remaining = queue.size();
            Set<Long> handled = ConcurrentHashMap.newKeySet();
            for (int i = 0; i < 4; i++) {
                queue.subscribe(WorkerOptions.of(8), delivery -> handled.add(delivery.id()));
            }
            await().atMost(PATIENCE).until(() -> handled.size() == remaining || !node.isAlive());
        }
        assertThat(node.isAlive()).as("alive: %s", node).isTrue();
    }

    /** After a restart, the node does not know which messages of its snapshot have large headers. */
    @Test
    void deliversLargeHeadersThatItHasNotSeen() throws Exception {
        NodeProcess node = start();
        SendOptions options = SendOptions.none().header("context", "x".repeat(60_000));
        try (RaftQueueClient client = client()) {
            for (String name : List.of("leased", "taken", "http")) {
                RaftQueue<String> queue =
                        client.queue(name, PayloadCodec.string()).withTimeout(PATIENCE);
                queue.sendAll(Collections.nCopies(10, "plain"));
                for (int i = 0; i < (name.equals("http") ? 5 : 50); i++) {
                    queue.sendAll(Collections.nCopies(20, "job"), payload -> options);
                }
            }
        }
        assertThat(request("POST", "/snapshot", "").statusCode()).isBetween(200, 299);
        node.kill();
        node = start();

        try (RaftQueueClient client = client()) {
            RaftQueue<String> leased =
                    client.queue("leased", PayloadCodec.string()).withTimeout(PATIENCE);
            for (long next = 1; next <= 1_010; ) {
                List<Delivery<String>> deliveries =
                        leased.lease(1_000, PATIENCE).all();
                assertThat(deliveries).hasSizeBetween(1, 90);
                for (Delivery<String> delivery : deliveries) {
                    assertThat(delivery.id()).isEqualTo(next++);
                    assertThat(delivery.deliveryCount()).isOne();
                }
            }
            RaftQueue<String> taken =
                    client.queue("taken", PayloadCodec.string()).withTimeout(PATIENCE);
            assertThat(taken.pollAsync(1_000, PATIENCE).get().messages()).hasSizeBetween(1, 90);
        }
        // The first ten are plain, and the seventieth large one exceeds the limit.
        assertThat(request("POST", "/queues/http/lease?max=100", "").body())
                .contains("\"id\":\"80\"")
                .doesNotContain("\"id\":\"81\"");
        assertThat(request("POST", "/queues/http/lease?max=100&wait=30s", "").body())
                .contains("\"id\":\"81\"", "\"id\":\"110\"")
                .doesNotContain("\"deliveryCount\":2");
        assertThat(node.isAlive()).as("alive: %s", node).isTrue();
    }

    @Test
    void storesOrRefusesConcurrentLargeBatches() throws Exception {
        NodeProcess node = start();
        String payload = "x".repeat(100_000);
        IntFunction<String> json =
                count -> "[" + String.join(",", Collections.nCopies(count, '"' + payload + '"')) + "]";

        try (RaftQueueClient first = client();
                RaftQueueClient second = client()) {
            List<Callable<Boolean>> senders = new ArrayList<>();
            for (RaftQueueClient client : List.of(first, second)) {
                senders.add(() -> {
                    HttpResponse<String> response =
                            request("POST", "/queues/jobs/messages:batch?timeout=60s", json.apply(BATCH));
                    if (response.statusCode() != 201) {
                        assertThat(response.statusCode()).as(response.body()).isEqualTo(429);
                        assertThat(response.body()).contains("large", "retry");
                    }
                    return response.statusCode() == 201;
                });
                senders.add(() -> {
                    try {
                        client.queue("jobs", PayloadCodec.string())
                                .withTimeout(Duration.ofSeconds(30))
                                .sendAll(Collections.nCopies(BATCH, payload));
                        return true;
                    } catch (OverloadedException refused) {
                        return false;
                    }
                });
            }
            long stored = 0;
            for (int round = 0; round < 3; round++) {
                stored += (long) BATCH * Collections.frequency(ClientThreads.runAll(senders.size(), senders), true);
                assertThat(node.isAlive()).as("alive: %s", node).isTrue();
            }

            assertThat(stored).isPositive();
            HttpResponse<String> tooLarge = request("POST", "/queues/jobs/messages:batch", json.apply(165));
            assertThat(tooLarge.statusCode()).isEqualTo(413);
            assertThat(tooLarge.body()).contains("split the batch, or give the node more heap");
            assertThatThrownBy(
                            () -> first.queue("jobs", PayloadCodec.string()).sendAll(Collections.nCopies(165, payload)))
                    .isInstanceOf(MessageTooLargeException.class)
                    .hasMessageContaining("more heap");
            assertThat(request("GET", "/queues/jobs", "").body()).contains("\"depth\":" + stored + ",");
        }
    }
}
