package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Large HTTP batches in which every message has many headers, on a node with 256 MB. */
@Tag("campaign")
class ManyHeadersIT extends ProcessFixture {
    private static final int BATCH_SIZE = 20_000;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** As objects, these headers would take ten times their encoded size, and each batch a quarter of the heap. */
    @Test
    void acceptsConcurrentLargeBatchesWithManyHeaders() throws Exception {
        // As the Dockerfile starts it, and with the default heap of the harness.
        NodeProcess node = processes.startSingleNode(Launch.plain().withJvmFlags("-XX:+ExitOnOutOfMemoryError"));
        String headers = IntStream.range(0, 20)
                .mapToObj(i -> "\"h" + i + "\":\"v" + i + "\"")
                .collect(Collectors.joining(","));
        String body = "{\"messages\":["
                + String.join(",", Collections.nCopies(BATCH_SIZE, "{\"payload\":1,\"headers\":{" + headers + "}}"))
                + "]}";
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
