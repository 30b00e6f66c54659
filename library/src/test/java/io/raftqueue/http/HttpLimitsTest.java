package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Oversized requests, slow clients, overload, disconnects and shutdown. */
@Tag("campaign")
class HttpLimitsTest {
    private static final int LIMIT = 1 << 20;
    private static final String LONG_POLL = "GET /receive?wait=60s";

    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftNode node = fixture.node;
    private final InMemoryReplica replica = fixture.replica;
    private final Resources clients = new Resources();
    private HttpAdapter http;

    @BeforeEach
    void start() {
        http = serve(node).start();
    }

    private void restart(UnaryOperator<Limits> tuning) {
        http.close();
        http = serve(node).tuned(tuning).start();
    }

    /** Overridden for TLS. */
    HttpAdapterBuilder serve(RaftNode served) {
        return HttpAdapter.builder(served).address("localhost:0");
    }

    @AfterEach
    void stop() throws Exception {
        clients.close();
        // No test may leak a request.
        await().until(() -> http.inFlightCount() == 0);
        http.close();
    }

    @Test
    void oversizedBodyIsRejectedAndSenderSeesResponse() throws IOException {
        // Sends all 10 MB before reading the response, as simple clients do.
        var response = RawHttp.once(http.address(), "POST /send HTTP/1.1", List.of(), new byte[10 << 20]);

        assertStatus(413, response);
        assertThat(response.header("Connection")).isEqualTo("close");
        assertThat(response.text()).contains("urn:raftqueue:not-applied:too-large", "1048576");
        assertThat(node.queueStats("default")).isNull();
    }

    @Test
    void theLimitHoldsForChunkedBodiesToo() throws IOException {
        try (var client = new RawHttp(http.address())) {
            client.write("POST /send HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
            for (int i = 0; i < 40; i++) {
                client.write("10000\r\n");
                client.write(new byte[0x10000]);
                client.write("\r\n");
            }
            assertStatus(413, client.read());
            assertThat(client.socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void bodyAtLimitRoundTrips() throws IOException {
        send("x".repeat(LIMIT - "{\"content\":\"\"}".length()));
        assertThat(get("/recieve").body()).hasSize(LIMIT + "{\"Data\":}\n".length());
    }

    @Test
    void expectContinueIsHonored() throws IOException {
        try (var client = new RawHttp(http.address())) {
            client.write("POST /send HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n");
            assertStatus(100, client.read());
            client.write("{}");
            assertStatus(201, client.read());

            client.write("POST /send HTTP/1.1\r\nHost: x\r\nContent-Length: 2000000\r\nExpect: 100-continue\r\n\r\n");
            assertStatus(413, client.read());
        }
    }

    @Test
    void hugeContentLengthsAreRejected() throws IOException {
        for (String length : List.of("99999999999999999999", "9223372036854775807", "2147483648")) {
            var response = RawHttp.once(http.address(), "POST /send", null, "Content-Length: " + length);
            assertThat(response.status()).isIn(400, 413);
        }
        assertStatus(200, get("/stats"));
    }

    @Test
    void slowBodyTimesOut() throws Exception {
        restart(Tuning.bodyTimeout(Duration.ofMillis(500)));
        try (var client = new RawHttp(http.address())) {
            client.write("POST /send HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{\"a\"");
            assertStatus(408, client.read());
        }
        assertStatus(200, get("/stats"));
    }

    @Test
    void largeBodiesShareTheMemoryAndSmallOnesAlwaysPass() throws Exception {
        restart(Tuning.bodyMemory(300_000));
        var head = "POST /send HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n";
        try (var first = new RawHttp(http.address());
                var second = new RawHttp(http.address())) {
            first.write(head);
            first.write(new byte[200_000]);
            second.write(head);
            second.write(new byte[200_000]);
            // The arrival order is nondeterministic; one of the two must be rejected.
            first.socket.setSoTimeout(100);
            second.socket.setSoTimeout(100);
            await().until(() -> isRejected(first) || isRejected(second));
        }
        assertStatus(201, RawHttp.once(http.address(), "POST /send", "{}"));
    }

    private static boolean isRejected(RawHttp client) throws IOException {
        try {
            return client.read().status() == 429;
        } catch (java.net.SocketTimeoutException e) {
            return false;
        }
    }

    @Test
    void excessLongPollsAreRejectedAndOthersAreServed() throws Exception {
        restart(Tuning.requests(4));
        for (int waiting = 1; waiting <= 3; waiting++) {
            beginLongPoll(LONG_POLL, waiting);
        }

        var response = get("/receive?wait=60s");

        assertStatus(429, response);
        assertThat(response.header("Retry-After")).isEqualTo("1");
        await().until(() ->
                http.inFlightCount() == 3); // the rejected request completes shortly after its response is read
        assertStatus(200, get("/queues"));

        // Disconnecting frees their slots.
        clients.close();
        await().until(() -> http.inFlightCount() == 0);
        beginLongPoll(LONG_POLL, 1);
    }

    private RawHttp begin(String line) throws IOException {
        return RawHttp.begin(http.address(), line);
    }

    /** Returns once this many callers wait for the default queue. */
    private RawHttp beginLongPoll(String line, int waiting) throws IOException {
        RawHttp client = clients.add(begin(line));
        await().until(() -> fixture.waiting("default") == waiting);
        return client;
    }

    private void send(String content) throws IOException {
        assertStatus(201, RawHttp.once(http.address(), "POST /send", "{\"content\":\"" + content + "\"}"));
    }

    @Test
    void healthEndpointsAreServedUnderOverload() throws Exception {
        restart(Tuning.requests(2));
        CompletableFuture<Void> reads = replica.holdReads();
        try (RawHttp first = begin("POST /queues/q/receive");
                RawHttp second = begin("POST /queues/q/receive")) {
            await().until(() -> http.inFlightCount() == 2);
            assertStatus(429, get("/queues"));
            for (String path : List.of("/livez", "/readyz", "/metrics", "/stats")) {
                assertThat(get(path).status()).as(path).isEqualTo(200);
                assertThat(RawHttp.once(http.address(), "OPTIONS " + path, null).status())
                        .as(path)
                        .isEqualTo(405);
            }
            assertThat(List.of(first, second)).noneMatch(client -> client.socket.isClosed());
        } finally {
            reads.complete(null);
        }
    }

    @Test
    void idleConnectionsDoNotBlockOthers() throws Exception {
        restart(Tuning.connections(4));
        RawHttp waiting = beginLongPoll(LONG_POLL, 1);
        for (int i = 0; i < 10; i++) {
            clients.add(new RawHttp(http.address()));
            assertStatus(200, get("/livez"));
        }

        node.queue("default", PayloadCodec.raw()).send(message("for who waits"));
        assertThat(waiting.read().text()).contains("for who waits");
    }

    /** The server stops accepting during a burst, and must resume afterwards, however the connections ended. */
    @Test
    void afterManyBurstsOfConnectionsTheNextIsServed() throws Exception {
        restart(Tuning.connections(40));
        for (int burst = 0; burst < Integer.getInteger("http.bursts", 10); burst++) {
            for (int i = 0; i < 400; i++) {
                endInSomeWay(clients.add(new RawHttp(http.address())), i % 8);
            }
            assertThat(get("/livez").status()).as("in burst %d", burst).isEqualTo(200);
            clients.close();
            assertThat(get("/livez").status()).as("after burst %d", burst).isEqualTo(200);
        }
    }

    private static void endInSomeWay(RawHttp client, int way) throws IOException {
        try {
            switch (way) {
                case 0 -> client.write("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n");
                case 1 -> client.write("no HTTP\r\n\r\n");
                case 2 -> client.write("POST /send HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n{");
                case 3 -> client.socket.setSoLinger(true, 0); // a reset
                case 4 -> client.write("GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
                case 5 -> client.socket.shutdownOutput();
                case 6 -> client.close();
                default -> {} // stay idle
            }
        } catch (IOException e) {
            assertThat(e).as("it was evicted").isInstanceOf(java.net.SocketException.class);
        }
    }

    @Test
    void unfinishedBodiesDoNotBlockOthers() throws Exception {
        restart(Tuning.connections(4));
        for (int i = 0; i < 10; i++) {
            RawHttp endless = clients.add(new RawHttp(http.address()));
            endless.write("POST /send HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{");
            assertStatus(200, get("/queues"));
        }
        await("evicted requests have completed").until(() -> http.inFlightCount() <= 4);
    }

    @Test
    void longPollsCannotUseAllConnections() throws Exception {
        restart(Tuning.connections(4));
        for (int waiting = 1; waiting <= 3; waiting++) {
            beginLongPoll(LONG_POLL, waiting);
        }

        assertStatus(429, get("/receive?wait=60s"));
        assertStatus(200, get("/livez"));
    }

    @Test
    void unreadResponsesAreBoundedAndLoseNoMessage() throws Exception {
        restart(Tuning.bodyMemory(1 << 20));
        // Larger than the socket buffers.
        var large =
                new EncodedMessage(0, new byte[12 << 20], "application/octet-stream", Map.of(), Instant.EPOCH, null);
        node.queue("large", PayloadCodec.raw()).send(large);
        assertStatus(201, RawHttp.once(http.address(), "PUT /queues/later", "{}"));
        try (RawHttp waiting = begin("POST /queues/later/receive?wait=60s");
                RawHttp slow = begin("POST /queues/large/receive")) {
            await().until(() -> fixture.waiting("later") == 1);
            await().until(() -> node.queueStats("large").depth() == 0);
            assertThat(slow.socket.getInputStream().read()).isEqualTo('H');

            node.queue("large", PayloadCodec.raw()).send(large);
            var rejected = RawHttp.once(http.address(), "POST /queues/large/receive", null);
            assertStatus(429, rejected, "urn:raftqueue:not-applied:overloaded", "nothing was removed");
            assertStatus(429, get("/queues/large/messages"));

            node.queue("later", PayloadCodec.raw()).send(large);
            assertStatus(429, waiting.read());
            await("the message is returned")
                    .until(() -> node.queueStats("later").depth() == 1);

            node.queue("default", PayloadCodec.raw()).send(message("small"));
            assertThat(get("/receive").text()).contains("small");
        }
        await().until(() -> http.inFlightCount() == 0);
        assertStatus(200, get("/queues/later/messages"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void disconnectDuringLongPollLosesNoMessage(boolean resets) throws Exception {
        RawHttp disconnecting = beginLongPoll(LONG_POLL, 1);

        disconnecting.socket.setSoLinger(resets, 0);
        disconnecting.close();

        await().until(() -> fixture.waiting("default") == 0);
        send("kept");
        assertThat(get("/recieve").header("Message-Id")).isEqualTo("1");
    }

    @Test
    void requestsMayBePipelinedBehindLongPoll() throws Exception {
        try (var client = new RawHttp(http.address())) {
            client.write("GET /receive?wait=60s HTTP/1.1\r\nHost: x\r\n\r\n");
            await().pollDelay(Duration.ofMillis(400)).until(() -> fixture.waiting("default") == 1);
            client.write("GET /receive?wait=60s HTTP/1.1\r\nHost: x\r\n\r\nGET /stats HTTP/1.1\r\nHost: x\r\n\r\n");
            send("a");
            send("b");

            assertThat(client.read().text()).contains("\"a\"");
            assertThat(client.read().text()).contains("\"b\"");
            assertThat(client.read().text()).contains("\"state\":\"Leader\"");
        }
    }

    @Test
    void corruptRequestsLeakNothing() throws Exception {
        restart(Tuning.bodyTimeout(Duration.ofMillis(500)));
        var random = new java.util.Random(7);
        String sane = "POST /send?timeout=2s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "8\r\n{\"a\":\"b\"\r\n1\r\n}\r\n0\r\n\r\nGET /recieve?wait=1ms HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nxx";
        for (int round = 0; round < 3_000; round++) {
            byte[] bytes = sane.getBytes(StandardCharsets.ISO_8859_1);
            for (int i = 0, n = 1 + random.nextInt(4); i < n; i++) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            }
            try (var client = new RawHttp(http.address())) {
                client.write(java.util.Arrays.copyOf(bytes, random.nextInt(bytes.length)));
                client.socket.setSoLinger(random.nextBoolean(), 0);
            } catch (java.net.SocketException e) {
                assertThat(e).hasMessageMatching("(?i).*(reset|broken pipe|abort).*");
            }
        }

        assertStatus(200, get("/stats"));
    }

    @Test
    void shutdownCompletesRequestsInFlight() throws Exception {
        try (var waiting = new RawHttp(http.address());
                var idle = new RawHttp(http.address())) {
            idle.write("GET /stats HTTP/1.1\r\nHost: x\r\n\r\n");
            assertStatus(200, idle.read());
            waiting.write("GET /receive?wait=60s HTTP/1.1\r\nHost: x\r\n\r\n");
            await().until(() -> fixture.waiting("default") == 1);
            long start = System.nanoTime();
            http.close();

            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(30));
            var response = waiting.read();
            assertThat(response.text()).isEqualTo("{\"Data\":{}}\n");
            assertThat(response.header("Connection")).isEqualTo("close");
            assertThat(idle.read()).isNull();
        }
        assertThatIOException().isThrownBy(() -> get("/stats")).withMessageContaining("refused");
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /recieve", "POST /queues/default/receive"})
    void shutdownDeliversMessageBeingRemoved(String take) throws Exception {
        send("kept");
        replica.hold();
        try (var taking = begin(take)) {
            await().until(() -> replica.heldCommands() == 1);
            CompletableFuture<Void> closed = beginShutdown();
            replica.release();

            assertThat(taking.read().text()).contains("kept");
            closed.get(60, TimeUnit.SECONDS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /recieve?wait=60s", "GET /receive?wait=60s", "POST /queues/default/receive?wait=60s"})
    void shutdownDeliversMessageBeingRemovedForLongPoll(String take) throws Exception {
        node.configureQueue("default", settings -> settings).join(); // a receive from a missing queue gets 404
        try (var waiting = beginLongPoll(take, 1)) {
            replica.holdOnly(Command.Take.class);
            node.queue("default", PayloadCodec.raw()).send(message("kept"));
            await().until(() -> replica.heldCommands() == 1);
            CompletableFuture<Void> closed = beginShutdown();
            replica.release();

            assertThat(waiting.read().text()).contains("kept");
            closed.get(60, TimeUnit.SECONDS);
        }
    }

    private static EncodedMessage message(String content) {
        byte[] json = ("{\"content\":\"" + content + "\"}").getBytes(StandardCharsets.UTF_8);
        return new EncodedMessage(0, json, "application/json", Map.of(), Instant.EPOCH, null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /recieve?wait=60s", "POST /queues/default/receive?wait=60s"})
    void shutdownWithoutLeaderDoesNotReportEmptyQueue(String take) throws Exception {
        node.configureQueue("default", settings -> settings).join(); // a receive from a missing queue gets 404
        try (var waiting = beginLongPoll(take, 1)) {
            replica.leaderless(true);
            http.close();

            assertStatus(503, waiting.read(), "urn:raftqueue:not-applied:no-leader");
        }
    }

    @Test
    void shutdownEndsLongPollWhoseBodyArrivesLate() throws Exception {
        node.queue("q", PayloadCodec.raw()).send(message("x"));
        node.queue("q", PayloadCodec.raw()).poll();
        try (var late = new RawHttp(http.address())) {
            late.write("POST /queues/q/receive?wait=60s HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n"
                    + "Expect: 100-continue\r\n\r\n");
            assertStatus(100, late.read()); // the server has admitted the request
            CompletableFuture<Void> closed = beginShutdown();
            late.write("0\r\n\r\n"); // the end of an empty body

            assertStatus(204, late.read());
            closed.get(60, TimeUnit.SECONDS);
        }
    }

    private CompletableFuture<Void> beginShutdown() {
        CompletableFuture<Void> closed = CompletableFuture.runAsync(http::close, Threads::startDaemon);
        await("no new connections").until(() -> catchThrowable(() -> get("/livez")) instanceof IOException);
        return closed;
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /recieve", "POST /queues/default/receive"})
    void shutdownReportsUnfinishedTakeAsOutcomeUnknown(String take) throws Exception {
        node.queue("default", PayloadCodec.raw()).send(message("in doubt"));
        replica.hold();
        try (var client = begin(take)) {
            await().until(() -> replica.heldCommands() == 1);
            http.close();

            assertStatus(504, client.read(), "urn:raftqueue:may-have-been-applied:outcome-unknown");
        } finally {
            replica.release();
        }
    }

    @Test
    void absoluteFormTargetsAreAccepted() throws Exception {
        String address = http.address();

        assertStatus(200, RawHttp.once(address, "GET http://" + address + "/stats?x=1", null));
        assertThat(RawHttp.once(address, "CONNECT " + address, null).status()).isBetween(400, 499);
        assertStatus(200, RawHttp.once(address, "OPTIONS *", null));
        assertThat(RawHttp.once(address, "GET /stats;x=1", null).status())
                .as("a path that a proxy and this server may understand differently")
                .isEqualTo(400);
    }

    private RawHttp.RawResponse get(String path) throws IOException {
        return RawHttp.once(http.address(), "GET " + path, null);
    }
}
