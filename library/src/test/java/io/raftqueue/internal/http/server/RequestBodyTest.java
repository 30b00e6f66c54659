package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.http.routes.RestApi;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.FaultProxy;
import io.undertow.server.HttpHandler;
import io.undertow.server.protocol.http.HttpServerConnection;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A body that arrives in one go leaves reads resumed on its connection. The client must be served whatever it does
 * next.
 */
class RequestBodyTest {
    private static final int BUFFER = 16 << 10;
    private static final String HEAD = " HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\n";
    private static final String SEND = "POST /queues/q/messages";

    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftNode node = fixture.node;
    private final InMemoryReplica replica = fixture.replica;

    /** The connection of each request. */
    private final List<HttpServerConnection> connections = new CopyOnWriteArrayList<>();

    private UndertowServer server = serve(TestServers.DEFAULT_LIMITS);

    private void restart(long bodyMemory, Duration bodyTimeout, Duration responseTimeout) {
        server.close();
        server = serve(new Limits(Limits.DEFAULT_BODY_BYTES, bodyMemory, 100, 100, bodyTimeout, responseTimeout));
    }

    private UndertowServer serve(Limits limits) {
        var started = TestServers.start(node, limits, null, new RestApi(InternalNode.of(node)));
        HttpHandler router = started.listener().getRootHandler();
        started.listener().setRootHandler(exchange -> {
            connections.add((HttpServerConnection) exchange.getConnection());
            router.handleRequest(exchange);
        });
        return started;
    }

    @AfterEach
    void assertNoLeaks() {
        try {
            until(() -> server.inFlightCount() == 0 && connections.stream().noneMatch(HttpServerConnection::isOpen));
        } finally {
            server.close();
        }
    }

    @Test
    @Tag("gate")
    void bodyThatKeepsArrivingMayTakeLongerThanTheTimeout() throws Exception {
        Duration timeout = Duration.ofSeconds(2);
        restart(32 << 20, timeout, timeout);
        try (var narrow = new FaultProxy(server.address()).bandwidth(250_000)) {
            var request = HttpRequest.newBuilder(URI.create("http://" + narrow.address() + "/queues/q/messages"))
                    .version(HttpClient.Version.HTTP_1_1)
                    .header("Content-Type", "text/plain")
                    .POST(HttpRequest.BodyPublishers.ofString("x".repeat(900_000)))
                    .build();

            assertThat(HttpClient.newHttpClient()
                            .send(request, HttpResponse.BodyHandlers.discarding())
                            .statusCode())
                    .isEqualTo(201);
        }
    }

    @Test
    @Tag("gate")
    void stalledUploadYieldsItsMemoryAndSlowUploadKeepsIt() throws IOException {
        Duration never = Duration.ofHours(1);
        restart(500_000, never, never);
        String upload = request(SEND, "x".repeat(200_000));
        var sent = new AtomicInteger(100_000);
        try (var slow = new RawHttp(server.address());
                var stalled = new RawHttp(server.address())) {
            slow.write(upload.substring(0, sent.get()));
            stalled.write(upload.substring(0, sent.get()));
            until(() -> server.inFlight().usage().heapBytes() > 400_000);

            await().atMost(Duration.ofSeconds(10)).until(() -> {
                slow.write("x");
                sent.incrementAndGet();
                try (var live = new RawHttp(server.address())) {
                    live.write(upload);
                    return live.read().status() == 201;
                }
            });

            assertThat(stalled.read().status()).isEqualTo(408);
            slow.write(upload.substring(sent.get()));
            assertStoredAs(2, slow.read());
        }
    }

    @Test
    void uploadThatTimedOutHoldsNoMemoryWhileItsConnectionLingers() throws IOException {
        restart(500_000, Duration.ofMillis(200), Duration.ofHours(1));
        try (var stalled = new RawHttp(server.address())) {
            stalled.write(request(SEND, "x".repeat(200_000)).substring(0, 100_000));

            assertThat(stalled.read().status()).isEqualTo(408);
            assertThat(server.inFlight().usage().heapBytes()).isLessThan(BodyMemory.SMALL);
        }
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }

    private static String request(String line, String body, String... headers) {
        return line + HEAD + String.join("", headers) + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    private static String chunked(String... chunks) {
        var request = new StringBuilder(SEND + HEAD + "Transfer-Encoding: chunked\r\n\r\n");
        for (String chunk : chunks) {
            request.append(Integer.toHexString(chunk.length()))
                    .append("\r\n")
                    .append(chunk)
                    .append("\r\n");
        }
        return request.append("0\r\n\r\n").toString();
    }

    /** Queries on the I/O thread, and thus never in the middle of an event. */
    private boolean readsAreResumed() {
        HttpServerConnection connection = connections.get(connections.size() - 1);
        return CompletableFuture.supplyAsync(
                        connection.getOriginalSourceConduit()::isReadResumed, connection.getIoThread())
                .join();
    }

    /**
     * Sends a request with a body and without a {@link DisconnectWatcher}. It completes once the replica serves
     * reads.
     */
    private void sendBlockedRequest(RawHttp client, String... headers) throws IOException {
        client.write(request("GET /queues/q/messages", "{}", headers));
        until(() -> server.inFlightCount() == 1);
        assertThat(readsAreResumed()).isTrue();
    }

    private static void assertStoredAs(long id, RawHttp.RawResponse response) {
        assertThat(response.status()).isEqualTo(201);
        assertThat(response.text()).matches(".*\"id\":\"?" + id + "\\b.*\\s*");
    }

    private List<String> stored() {
        return node.queue("q", PayloadCodec.string()).pollAsync(1_000, Duration.ZERO).join().messages().stream()
                .map(Message::payload)
                .toList();
    }

    /** Otherwise the selector would spin on them. */
    @Test
    void pipelinedRequestsSuspendReadsAndAreServedInOrder() throws IOException {
        try (var client = new RawHttp(server.address())) {
            client.write(request(SEND, "a"));
            assertStoredAs(1, client.read());
            until(() -> server.inFlightCount() == 0);
            CompletableFuture<Void> reads = replica.holdReads();
            sendBlockedRequest(client);
            client.write(request(SEND, "b") + chunked("c") + request(SEND, "d"));
            until(() -> !readsAreResumed());
            assertThat(connections).hasSize(2);
            reads.complete(null);
            assertThat(client.read().status()).isEqualTo(200);
            for (int id = 2; id <= 4; id++) {
                assertStoredAs(id, client.read());
            }
            client.write(request(SEND, "e"));
            assertStoredAs(5, client.read());
        }
        assertThat(stored()).containsExactly("a", "b", "c", "d", "e");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Connection: close\r\n"})
    void halfClosedClientGetsItsResponse(String header) throws IOException {
        node.queue("q", PayloadCodec.string()).sendAsync("a").join();
        try (var client = new RawHttp(server.address())) {
            CompletableFuture<Void> reads = replica.holdReads();
            sendBlockedRequest(client, header);
            client.socket.shutdownOutput();
            until(() -> !readsAreResumed());
            reads.complete(null);
            assertThat(client.read().status()).isEqualTo(200);
            assertThat(client.read()).isNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 5\r\n\r\nab", "Transfer-Encoding: chunked\r\n\r\n5\r\nab"})
    void truncatedBodyIsNotReportedAsMalformed(String rest) throws IOException {
        try (var client = new RawHttp(server.address())) {
            client.write(SEND + HEAD + rest);
            client.socket.shutdownOutput();
            var response = client.read();
            if (response != null
                    || rest.startsWith("Content-Length")) { // Undertow closes the connection after a truncated chunk
                assertThat(response.status()).isEqualTo(408);
            }
        }
        assertThat(stored()).isEmpty();
    }

    @Test
    void resetSuspendsReads() throws IOException {
        CompletableFuture<Void> reads = replica.holdReads();
        try (var client = new RawHttp(server.address())) {
            sendBlockedRequest(client);
            client.socket.setSoLinger(true, 0);
        }
        until(() -> !readsAreResumed());
        reads.complete(null);
    }

    /**
     * A body may end at the first read, the last consecutive read, or a later one, and may be followed by a pipelined
     * request.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void bodiesAtReadBoundariesArriveIntact(boolean pipelined) throws IOException {
        List<String> bodies = new ArrayList<>();
        List<String> requests = new ArrayList<>();
        int head = request(SEND, "x".repeat(BUFFER)).length() - BUFFER;
        for (int buffers = 1; buffers <= 3; buffers++) {
            for (int more : new int[] {-head - 1, -head, -head + 1, -1, 0, 1}) {
                String body = "x".repeat(buffers * BUFFER + more);
                bodies.addAll(List.of(body, body));
                requests.addAll(List.of(request(SEND, body), chunked(body)));
            }
            bodies.add("y".repeat(buffers));
            requests.add(chunked("y".repeat(buffers).split("")));
        }
        try (var client = new RawHttp(server.address())) {
            if (pipelined) {
                client.write(String.join("", requests));
            }
            for (int i = 0; i < requests.size(); i++) {
                if (!pipelined) {
                    client.write(requests.get(i));
                }
                assertStoredAs(i + 1, client.read());
            }
        }
        assertThat(stored()).isEqualTo(bodies);
    }

    @Test
    void bodyMayBeSplitAtAnyByte() throws IOException {
        long id = 0;
        try (var client = new RawHttp(server.address())) {
            for (String request : List.of(request(SEND, "abc"), chunked("ab", "c"))) {
                for (int cut = request.indexOf("\r\n\r\n") + 4; cut < request.length(); cut++) {
                    client.write(request.substring(0, cut));
                    long requests = ++id;
                    until(() -> connections.size() == requests && readsAreResumed());
                    client.write(request.substring(cut));
                    assertStoredAs(id, client.read());
                }
            }
        }
        assertThat(stored()).hasSize((int) id).containsOnly("abc");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expectContinueWorksWithOrWithoutWaiting(boolean waits) throws IOException {
        String request = request(SEND, "abc", "Expect: 100-continue\r\n");
        int cut = request.length() - (waits ? 3 : 0);
        try (var client = new RawHttp(server.address())) {
            for (int id = 1; id <= 3; id++) {
                client.write(request.substring(0, cut));
                assertThat(client.read().status()).isEqualTo(100);
                client.write(request.substring(cut));
                assertStoredAs(id, client.read());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void disconnectAfterBodyRemovesNothing(boolean resets) throws IOException {
        node.queue("q", PayloadCodec.string()).sendAsync("a").join();
        replica.hold();
        try (var client = new RawHttp(server.address())) {
            client.write(request("POST /queues/q/receive", "{}"));
            until(() -> replica.heldCommands() == 1);
            client.socket.setSoLinger(resets, 0);
        }
        replica.release();
        until(() -> server.inFlightCount() == 0 && node.queueStats("q").depth() == 1);
    }

    @Test
    void clientLongPollEndsOnMessageOrDisconnect() throws IOException, InterruptedException {
        byte[] await = new ClientRequest.Await(List.of(new ClientRequest.Watch("q", false)), 60_000)
                .encode(ClientRequest.VERSION, null);
        String poll = request("POST /client", new String(await, StandardCharsets.ISO_8859_1));
        try (var disconnecting = new RawHttp(server.address())) {
            disconnecting.write(poll);
            until(() -> server.inFlightCount() == 1);
        }
        until(() -> server.inFlightCount() == 0);
        try (var client = new RawHttp(server.address())) {
            client.write(poll);
            until(() -> server.inFlightCount() == 1);
            client.write(request(SEND, "b"));
            node.queue("q", PayloadCodec.string()).send("a");
            assertThat(client.read().status()).isEqualTo(200);
            assertStoredAs(2, client.read());
        }
    }
}
