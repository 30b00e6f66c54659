package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which requests are retried, and on which server. */
class ClusterClientTest {
    @AutoClose
    private final Resources servers = new Resources();

    /** Starts a server that counts requests and returns a fixed response. Status 0 closes the connection instead. */
    private HostPort server(AtomicInteger requests, int status, String body) {
        byte[] response = status == 0
                ? StubServer.NO_RESPONSE
                : StubServer.lastResponse(status, body.getBytes(StandardCharsets.US_ASCII), 0);
        return started(StubServer.closingAfter((connection, request) -> {
            requests.incrementAndGet();
            return response;
        }));
    }

    private HostPort started(StubServer server) {
        servers.add(server);
        return new HostPort("127.0.0.1", server.socketAddress().getPort());
    }

    private static ClusterClient client(HostPort... servers) {
        return new ClusterClient(
                Arrays.stream(servers)
                        .map(server -> ServerAddress.of(server, false))
                        .toList(),
                ClientCredentials.NONE);
    }

    @Test
    void failsOverWhenServerIsDownOrUnavailable() throws Exception {
        var requests = new AtomicInteger();
        var down = new HostPort("127.0.0.1", FreePorts.one());
        String noLeader = "{\"type\":\"urn:raftqueue:not-applied:no-leader\"}";
        ClusterClient client = client(down, server(requests, 503, noLeader), server(requests, 201, "{\"id\":\"7\"}"));

        assertThat(client.post("/queues/orders/messages")
                        .body("hi")
                        .json()
                        .path("id")
                        .asText())
                .isEqualTo("7");
        assertThat(client.post("/queues/orders/messages")
                        .body("hi")
                        .json()
                        .path("id")
                        .asText())
                .isEqualTo("7");
        assertThat(requests)
                .as("later requests start with the server that succeeded")
                .hasValue(3);

        assertThatThrownBy(() -> client(down).get("/queues").json()).hasMessageContaining("no response from " + down);
    }

    @Test
    void unknownOutcomeIsRetriedOnlyIfIdempotent() throws Exception {
        var first = new AtomicInteger();
        var second = new AtomicInteger();
        HostPort closing = server(first, 0, "");
        HostPort healthy = server(second, 200, "{}");

        assertThatThrownBy(() ->
                        client(closing, healthy).post("/queues/orders/receive").json())
                .hasMessageContaining("it may have been applied");
        assertThat(second).hasValue(0);

        client(closing, healthy).post("/queues/orders/messages").idempotent().json();
        assertThat(second).hasValue(1);
    }

    /** A slow cluster is not a frozen one. */
    @Test
    void readIsRetriedWithFullTimeoutIfNoServerRespondsPromptly() throws Exception {
        var attempts = new AtomicInteger();
        HostPort slow = started(StubServer.withRule((connection, request) -> attempts.incrementAndGet() == 1
                ? StubServer.NO_RESPONSE
                : StubServer.lastResponse(204, new byte[0], 0)));

        assertThat(client(slow, server(new AtomicInteger(), 503, ""))
                        .get("/slow")
                        .execute()
                        .status())
                .isEqualTo(204);
    }

    @Test
    void truncatedBodyFailsTheRead() throws Exception {
        HostPort address = started(StubServer.closingAfter(
                (connection, request) -> StubServer.lastResponse(200, new byte[300_000], 700_000)));

        try (InputStream body = client(address).get("/backup").stream()) {
            assertThat(body.readNBytes(300_000)).hasSize(300_000);
            assertThatThrownBy(body::read).hasMessageContaining("closed before the response was complete");
        }
    }

    @Test
    void errorIsOneLineWithRemedy() throws Exception {
        var requests = new AtomicInteger();
        String problem = "{\"type\":\"urn:raftqueue:not-applied:no-token\",\"detail\":\"there is no token\"}";

        assertThatThrownBy(() ->
                        client(server(requests, 401, problem)).get("/queues").json())
                .hasMessage("there is no token; pass the token with --token-file=FILE or in RAFTQUEUE_TOKEN");
        assertThatThrownBy(() ->
                        client(server(requests, 404, "<html>")).get("/queues").json())
                .hasMessageContaining("set --server to the HTTP address of a RaftQueue node");
    }

    /** The server at an address may not be a node, and may misbehave. */
    @Test
    void stalledBodyTimesOut() {
        byte[] beginning = StubServer.lastResponse(200, new byte[] {'{'}, 99);
        HostPort stalling = started(StubServer.withRule((connection, request) -> beginning));

        assertThatThrownBy(() -> new NodeClient(Duration.ofSeconds(1)).get(stalling, "/stats"))
                .isInstanceOfSatisfying(
                        IOException.class, e -> assertThat(NodeClient.reason(e)).isEqualTo("no response in time"));
    }

    private static ErrorCode codeOf(int status, String fields) {
        return new NodeClient.Response(
                        status,
                        ("{'type':'urn:raftqueue:not-applied:any'," + fields + "}").replace('\'', '"'),
                        Optional.empty(),
                        false)
                .code();
    }

    @ParameterizedTest
    @CsvSource({
        "409, another membership change is still running; nothing was changed, CHANGE_IN_PROGRESS",
        "404, there is no queue a, NO_SUCH_QUEUE",
        "404, nothing is served at this path, NO_SUCH_ROUTE"
    })
    @Tag("deterministic")
    void theWordingCountsOnlyForAServerWithoutCodes(int status, String released, ErrorCode code) {
        assertThat(codeOf(status, "'detail':'" + released + "'")).isEqualTo(code);
        assertThat(codeOf(status, "'detail':'reworded','code':'" + code.text() + "'"))
                .isEqualTo(code);
        assertThat(codeOf(status, "'detail':'" + released + "','code':'conflict'"))
                .isEqualTo(ErrorCode.CONFLICT);
    }
}
