package io.raftqueue.server.client.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests commands against a node that dies mid-response, a proxy whose node is down, and a server that is not a node.
 */
@Timeout(60)
class BadResponsesTest {
    private static final String NO_LEADER = "{\"type\":\"urn:raftqueue:not-applied:no-leader\"}";

    private static RaftNode node;
    private static HttpAdapter http;

    private final List<HttpServer> servers = new ArrayList<>();
    private final AtomicInteger requests = new AtomicInteger();

    @BeforeAll
    static void start() throws InterruptedException {
        node = RaftNode.temporary();
        node.awaitReady(Duration.ofSeconds(60));
        http = HttpAdapter.builder(node).address("localhost:0").start();
    }

    @AfterAll
    static void stop() {
        http.close();
        node.close();
    }

    @AfterEach
    void stopOthers() {
        servers.forEach(server -> server.stop(0));
    }

    /** Starts a server that always returns this response, with the given number of bytes missing at its end. */
    private HostPort server(int status, String body, int missing) throws IOException {
        return server(exchange -> {
            requests.incrementAndGet();
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(status, body.length() + missing);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.US_ASCII));
            exchange.getResponseBody().flush();
            exchange.close();
        });
    }

    private HostPort server(HttpHandler handler) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", handler);
        server.start();
        servers.add(server);
        return new HostPort("127.0.0.1", server.getAddress().getPort());
    }

    private static CommandRun queue(String servers, String... arguments) {
        return CommandRun.queue(Map.of(ServerOptions.SERVER, servers, "HOME", "/nonexistent"), arguments);
    }

    /**
     * A user who is told that nothing was sent will resend. And "queue work" continues only after temporary failures.
     */
    @ParameterizedTest
    @CsvSource({"201, 9", "502, 0", "503, 0", "504, 0"})
    void possiblyStoredBatchIsUnknownAndTemporary(int status, int missing) throws IOException {
        var sender = new BatchSender(
                new ClusterClient(List.of(server(status, "{", missing)), ClientCredentials.NONE), "doubt");

        assertThatThrownBy(() -> sender.send(List.of("{\"payload\":1}".getBytes(StandardCharsets.UTF_8))))
                .isInstanceOfSatisfying(CommandFailure.class, failure -> {
                    assertThat(failure.isOutcomeUnknown()).as("outcome unknown").isTrue();
                    assertThat(failure.isTemporary()).as("temporary").isTrue();
                });
    }

    @ParameterizedTest
    @CsvSource({"201, 9", "502, 0"})
    void failsOverToNextServer(int status, int missing) throws IOException {
        CommandRun sent = queue(server(status, "{", missing) + "," + http.address(), "send", "next", "x");

        assertThat(sent.err()).isEmpty();
        assertThat(sent.out()).startsWith("{\"id\":");
    }

    /**
     * Envoy returns 503 even if the node received the request. A second purge would delete messages sent in the
     * meantime.
     */
    @Test
    void purgeIsNotRetriedAfterProxy503() throws IOException {
        queue(http.address(), "send", "kept", "x");
        var client = new ClusterClient(
                List.of(server(503, "reset", 0), HostPort.parse(http.address(), HostPort.Use.CONNECT)),
                ClientCredentials.NONE);

        assertThatThrownBy(() -> client.delete("/queues/kept/messages").json())
                .hasMessageContaining("may have been applied");
        assertThat(node.queueStats("kept").depth()).isEqualTo(1);
    }

    @Test
    void truncatedBackupFailsOver(@TempDir Path directory) throws IOException {
        CommandRun backup = queue(server(200, "R", 9) + "," + http.address(), "backup", directory.toString());

        assertThat(backup.err()).isEmpty();
        assertThat(requests).as("a hung server would be waited for again").hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"<html>Welcome</html>", "ok"})
    void webPageInsteadOfBackupIsNotBlamedOnDisk(String page, @TempDir Path directory) throws IOException {
        HostPort other = server(200, page, 0);

        CommandRun backup = queue(other.toString(), "backup", directory.toString());

        assertThat(backup.code()).isEqualTo(CommandFailure.RUNTIME);
        assertThat(backup.err())
                .hasLineCount(1)
                .contains(other.toString(), "set --server to the HTTP address of a RaftQueue node")
                .doesNotContain("disk");
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(ints = {500, 524})
    void proxyErrorLeavesPurgeOutcomeUnknown(int status) throws IOException {
        var client = new ClusterClient(List.of(server(status, "no", 0)), ClientCredentials.NONE);

        assertThatThrownBy(() -> client.delete("/queues/kept/messages").json())
                .hasMessageContaining("may have been applied");
    }

    /** A static file server responds to a POST like this. */
    @Test
    @Timeout(10)
    void notImplementedMeansNothingWasStored() throws IOException {
        CommandRun sent = queue(server(501, "<html>", 0).toString(), "send", "orders", "x");

        assertThat(sent.err()).contains("set --server to the HTTP address").doesNotContain("may or may not be stored");
        assertThat(requests).hasValue(1);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--key=A | 404 | <html>",
                "--skip=0 | 413 | <html>",
                "--skip=0 | 400 | {\"type\":\"urn:raftqueue:not-applied:use-https\"}"
            })
    void linesWithLostResponseAreNotReportedAsUnsent(String option, int status, String errorBody) throws IOException {
        String both = server(502, "no", 0) + "," + server(status, errorBody, 0);
        InputStream originalStdin = System.in;
        System.setIn(new ByteArrayInputStream("a\nb\n".getBytes(StandardCharsets.US_ASCII)));
        try {
            assertThat(queue(both, "send", "orders", option).err())
                    .contains("lines 1 to 2 may or may not be stored")
                    .doesNotContain("nothing was sent");
        } finally {
            System.setIn(originalStdin);
        }
    }

    /** A proxy loses the response with the first message. That lease ends after the command has noticed it. */
    @Test
    void moveKeepsOrderWhenLeaseResponseIsLost() throws IOException, InterruptedException {
        RaftQueue<String> from = node.queue("from", PayloadCodec.string());
        from.sendAll(List.of("a", "b"));
        Delivery<String> lost = from.lease();
        HostPort losing = server(502, "no", 0);
        HostPort passing = server(exchange -> {
            String target = exchange.getRequestURI().toString();
            NodeClient.Response response = forwardToNode(
                    exchange.getRequestMethod(),
                    target,
                    exchange.getRequestBody().readAllBytes());
            if (target.equals("/queues/from") && requests.incrementAndGet() == 2) {
                lost.release();
            }
            exchange.sendResponseHeaders(response.status(), response.body().isEmpty() ? -1 : 0);
            exchange.getResponseBody().write(response.body().getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });

        CommandRun move = queue(losing + "," + passing, "move", "from", "to");

        assertThat(move.out()).contains("{\"moved\":2}");
        assertThat(node.queue("to", PayloadCodec.string()).browse(9))
                .extracting(Message::payload)
                .containsExactly("a", "b");
    }

    private static NodeClient.Response forwardToNode(String method, String target, byte[] body) throws IOException {
        Duration time = Duration.ofSeconds(30);
        try {
            return NodeClient.Response.of(new NodeClient(time)
                    .send(HostPort.parse(http.address(), HostPort.Use.CONNECT), method, target, List.of(), body, time));
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Test
    void statusFailsOver() throws IOException {
        CommandRun status = queue(server(200, "{", 9) + "," + http.address(), "status");

        assertThat(status.err()).isEmpty();
        assertThat(status.code()).isZero();
    }

    @Test
    void ackSkipsServerThatFailedTheLease() throws IOException {
        queue(http.address(), "send", "acked", "x");

        CommandRun received = queue(server(503, NO_LEADER, 0) + "," + http.address(), "receive", "acked");

        assertThat(received.out()).contains("\"payload\":\"x\"");
        assertThat(requests).as("a hung server would be waited for again").hasValue(1);
    }

    /** Other requests time out after 15 seconds, by which time the message would be redelivered. */
    @Test
    @Timeout(14)
    void extensionFailsOverBeforeLeaseExpires() throws IOException, InterruptedException {
        try (var hung = new ServerSocket(0, 9, InetAddress.getLoopbackAddress())) {
            var client = new ClusterClient(
                    List.of(new HostPort("127.0.0.1", hung.getLocalPort()), server(200, "{}", 0)),
                    ClientCredentials.NONE);
            String body = "{\"messages\":[{\"id\":\"1\",\"payload\":1,\"receipt\":\"r\"}]}";

            new HeldLeases(client, "orders", Duration.ofSeconds(3), Duration.ZERO)
                    .extend(ReceivedMessage.of(new NodeClient.Response(200, body, Optional.empty())));

            assertThat(requests).hasValue(1);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "send orders x, <html>",
        "send orders x, {}",
        "list, <html>",
        "peek orders, <html>",
        "receive orders, <html>",
        "set orders paused=true, <html>",
        "members remove node03, <html>",
        "members add node04 localhost:1, <html>"
    })
    void okFromForeignServerIsNotSuccess(String line, String body) throws IOException {
        CommandRun result = queue(server(200, body, 0).toString(), line.split(" "));

        assertThat(result.code()).isEqualTo(CommandFailure.RUNTIME);
        assertThat(result.err()).hasLineCount(1).contains("set --server to the HTTP address of a RaftQueue node");
    }
}
