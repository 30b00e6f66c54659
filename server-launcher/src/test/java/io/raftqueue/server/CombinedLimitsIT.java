package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.client.NodeClient.Response;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Grows everything that uses memory at once, each to its documented limit or until it is rejected, on a node with the
 * heap that the Dockerfile gives it in a 512 MB container. The node must apply backpressure, stay alive, restart after
 * kill -9, and serve again once drained. Use {@code -Dlimits.seconds=300} for a longer run.
 */
@Tag("campaign")
@Timeout(600)
class CombinedLimitsIT {
    private static final int SECONDS = Integer.getInteger("limits.seconds", 110);
    private static final int BATCH_SIZE = 20_000;
    private static final int MAX_LEASED = 100_000;
    private static final int EXACT_QUEUES = 200;
    private static final int WAITING = 500;

    @RegisterExtension
    final Processes processes = new Processes();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    private String http = "";

    @Test
    void nodeAtAllLimitsRejectsAndSurvives() throws Exception {
        http = "localhost:" + processes.freePort();
        String commandLine =
                "-leader -id=node01 -dir=data -raddr=localhost:%d -haddr=%s".formatted(processes.freePort(), http);
        NodeProcess node = start(commandLine);
        ok("PUT", "/queues/keys", "{\"deduplicationWindow\":\"7d\"}");
        ok("PUT", "/queues/dead", "{\"timeToLive\":\"1s\",\"keepExpired\":true}");
        ok("PUT", "/queues/leased", "{\"lease\":\"12h\"}");
        ok("PUT", "/queues/nothing", "{}");
        List<CompletableFuture<HttpResponse<String>>> waiting = new ArrayList<>();
        for (int i = 0; i < WAITING; i++) {
            waiting.add(
                    client.sendAsync(request("POST", "/queues/nothing/receive?wait=5m", ""), BodyHandlers.ofString()));
        }

        ExecutorService threads = Executors.newCachedThreadPool();
        Map<String, Future<String>> growing = new LinkedHashMap<>();
        growing.put("small messages in queues with maxBytes", threads.submit(this::fillExactQueues));
        growing.put("keys", threads.submit(() -> fill("keys", i -> "{\"payload\":1,\"key\":\"k" + i + "\"}")));
        growing.put("groups", threads.submit(() -> fill("groups", i -> "{\"payload\":1,\"group\":\"g" + i + "\"}")));
        growing.put("delayed", threads.submit(() -> fill("delayed", i -> "{\"payload\":1,\"delay\":\"300d\"}")));
        growing.put("dead letters", threads.submit(() -> fill("dead", i -> "{\"payload\":1}")));
        growing.put("leases", threads.submit(this::lease));
        for (Map.Entry<String, Future<String>> kind : growing.entrySet()) {
            System.out.println(kind.getKey() + ": " + kind.getValue().get());
        }
        threads.shutdown();
        assertThat(node.isAlive()).as("alive: %s", node).isTrue();
        assertThat(waiting).as("waiting callers").noneMatch(CompletableFuture::isDone);
        ok("POST", "/queues/exact1/receive", "");
        long leased = stat("leased", "leased");
        long delayed = stat("delayed", "delayed");

        node.kill();
        node = start(commandLine);
        // Stats do not wait for log replay, but a receive does.
        ok("POST", "/queues/exact1/receive", "");
        assertThat(stat("leased", "leased")).isEqualTo(leased);
        assertThat(stat("delayed", "delayed")).isEqualTo(delayed);
        for (String queue : List.of("keys", "dead", "leased", "groups", "delayed")) {
            ok("DELETE", "/queues/" + queue + "", "");
        }
        ok("POST", "/queues/after/messages", "{\"served\":\"again\"}");
        // The node notices the freed heap at its next measurement.
        await().untilAsserted(() -> ok("POST", "/queues/after/lease", ""));
        assertThat(node.terminate()).isZero();
    }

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
            responses.add(
                    client.sendAsync(request("POST", "/queues/headers/messages:batch", body), BodyHandlers.ofString()));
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

    private HttpRequest request(String method, String path, String body) {
        String timeout = method.equals("GET") ? "" : (path.contains("?") ? "&" : "?") + "timeout=60s";
        return HttpRequest.newBuilder(URI.create("http://" + http + path + timeout))
                .timeout(Duration.ofMinutes(6))
                .header("Content-Type", "application/json")
                .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
                .build();
    }

    private Response send(String method, String path, String body) throws Exception {
        HttpResponse<String> response = client.send(request(method, path, body), BodyHandlers.ofString());
        return new Response(
                response.statusCode(), response.body(), response.headers().firstValue("Message-Id"), false);
    }

    private Response ok(String method, String path, String body) throws Exception {
        Response response = send(method, path, body);
        assertThat(response.status())
                .as("%s %s: %s", method, path, response.detail())
                .isBetween(200, 299);
        return response;
    }

    private long stat(String queue, String name) throws Exception {
        return ok("GET", "/queues/" + queue, "").json().path(name).asLong(-1);
    }

    /** Sends until the node rejects a batch with an explanation. */
    private String fill(String queue, IntFunction<String> message) throws Exception {
        int sent = 0;
        for (; System.nanoTime() < end; sent += BATCH_SIZE) {
            var batch = new ArrayList<String>(BATCH_SIZE);
            for (int i = sent; i < sent + BATCH_SIZE; i++) {
                batch.add(message.apply(i));
            }
            Response response = send(
                    "POST", "/queues/" + queue + "/messages:batch", "{\"messages\":[" + String.join(",", batch) + "]}");
            if (response.status() != 201) {
                return sent + ", then " + assertRejected(response);
            }
            if (queue.equals("keys")) {
                ok("DELETE", "/queues/keys/messages", "");
            }
        }
        return sent + " in " + SECONDS + " s";
    }

    private static String assertRejected(Response response) {
        assertThat(response.status()).as(response.detail()).isIn(429, 503, 507);
        assertThat(response.detail()).contains(" ");
        return response.status() + " " + response.detail();
    }

    private String fillExactQueues() throws Exception {
        String body = "[" + String.join(",", Collections.nCopies(65_000, "\"xxxxx\"")) + "]";
        int i = 1;
        for (; i <= EXACT_QUEUES && System.nanoTime() < end; i++) {
            ok("PUT", "/queues/exact" + i, "{\"maxBytes\":1000000000}");
            Response response = send("POST", "/queues/exact" + i + "/messages:batch", body);
            if (response.status() != 201) {
                return i - 1 + " queues, then " + assertRejected(response);
            }
        }
        return i - 1 + " queues in " + SECONDS + " s";
    }

    private String lease() throws Exception {
        int leased = 0;
        while (leased < MAX_LEASED && System.nanoTime() < end) {
            Response sent = send(
                    "POST",
                    "/queues/leased/messages:batch",
                    "[" + String.join(",", Collections.nCopies(1_000, "1")) + "]");
            if (sent.status() != 201) {
                return leased + ", then " + assertRejected(sent);
            }
            for (int i = 0; i < 10; i++) {
                Response response = send("POST", "/queues/leased/lease?max=100", "");
                if (response.status() != 200) {
                    return leased + ", then "
                            + (response.status() == 204 ? "no more are leased" : assertRejected(response));
                }
                leased += response.json().path("messages").size();
            }
        }
        return leased + " of " + MAX_LEASED;
    }
}
