package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Large HTTP batches in which every message has many headers, on a node with 256 MB. */
@Tag("campaign")
class ManyHeadersIT {
    private static final int BATCH_SIZE = 20_000;

    @RegisterExtension
    final Processes processes = new Processes();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private String http = "";

    /** As objects, these headers would take ten times their encoded size, and each batch a quarter of the heap. */
    @Test
    void acceptsConcurrentLargeBatchesWithManyHeaders() throws Exception {
        http = "localhost:" + processes.freePort();
        NodeProcess node = start(
                "-leader -id=node01 -dir=data -raddr=localhost:%d -haddr=%s".formatted(processes.freePort(), http));
        String headers = IntStream.range(0, 20)
                .mapToObj(i -> "\"h" + i + "\":\"v" + i + "\"")
                .collect(Collectors.joining(","));
        String body = "{\"messages\":["
                + String.join(",", Collections.nCopies(BATCH_SIZE, "{\"payload\":1,\"headers\":{" + headers + "}}"))
                + "]}";
        List<CompletableFuture<HttpResponse<String>>> responses = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            responses.add(client.sendAsync(post("/queues/headers/messages:batch", body), BodyHandlers.ofString()));
        }
        for (CompletableFuture<HttpResponse<String>> response : responses) {
            assertThat(response.get().statusCode()).as(response.get().body()).isIn(201, 429);
        }
        assertThat(responses).anyMatch(response -> response.join().statusCode() == 201);
        assertThat(node.terminate()).isZero();
    }

    /** Starts the node as the Dockerfile does; {@link NodeProcess} gives it a heap of 256 MB. */
    private NodeProcess start(String commandLine) {
        return processes
                .start(commandLine, Map.of(), List.of("-XX:+ExitOnOutOfMemoryError"))
                .awaitLine("node01 is leader of .*");
    }

    private HttpRequest post(String path, String body) {
        return HttpRequest.newBuilder(URI.create("http://" + http + path + "?timeout=60s"))
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build();
    }
}
