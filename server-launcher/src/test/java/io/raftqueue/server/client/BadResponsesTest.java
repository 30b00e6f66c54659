package io.raftqueue.server.client;

import static io.raftqueue.server.client.CommandRun.against;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests commands against a node that dies mid-response, a proxy whose node is down, and a server that is not a node.
 */
class BadResponsesTest extends ServedNodeFixture {
    private static final String NO_LEADER = "{\"type\":\"urn:raftqueue:not-applied:no-leader\"}";

    private final List<StubServer> servers = new ArrayList<>();
    private final AtomicInteger requests = new AtomicInteger();

    @AfterEach
    void stopOthers() {
        servers.forEach(StubServer::close);
    }

    /** Starts a server that always returns this response, with the given number of bytes missing at its end. */
    private HostPort server(int status, String body, int missing) {
        var server = StubServer.closingAfter((connection, request) -> {
            requests.incrementAndGet();
            return StubServer.lastResponse(status, body.getBytes(StandardCharsets.US_ASCII), missing);
        });
        servers.add(server);
        return new HostPort("127.0.0.1", server.socketAddress().getPort());
    }

    @ParameterizedTest
    @CsvSource({"201, 9", "502, 0"})
    void failsOverToNextServer(int status, int missing) throws IOException {
        CommandRun sent = against(server(status, "{", missing) + "," + http.address(), "send", "next", "x");

        assertThat(sent.err()).isEmpty();
        assertThat(sent.out()).startsWith("{\"id\":");
    }

    /**
     * Envoy returns 503 even if the node received the request. A second purge would delete messages sent in the
     * meantime.
     */
    @Test
    void purgeIsNotRetriedAfterProxy503() throws IOException {
        against(http.address(), "send", "kept", "x");
        var client = new ClusterClient(
                ServerAddresses.parse(List.of(server(503, "reset", 0) + "," + http.address()))
                        .all(),
                ClientCredentials.NONE);

        assertThatThrownBy(() -> client.delete("/queues/kept/messages").json())
                .hasMessageContaining("may have been applied");
        assertThat(node.queueStats("kept").depth()).isEqualTo(1);
    }

    @Test
    void truncatedBackupFailsOver(@TempDir Path directory) throws IOException {
        HostPort truncating = server(200, "R", 9);
        StubServer.Rule truncate = servers.get(0).rule;
        servers.get(0).rule = (connection, request) ->
                new String(request, StandardCharsets.US_ASCII).startsWith("GET /readyz")
                        ? StubServer.lastResponse(204, new byte[0], 0)
                        : truncate.respond(connection, request);

        CommandRun backup = against(truncating + "," + http.address(), "backup", directory.toString());

        assertThat(backup.err()).isEmpty();
        assertThat(requests).as("a hung server would be waited for again").hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"<html>Welcome</html>", "ok"})
    void webPageInsteadOfBackupIsNotBlamedOnDisk(String page, @TempDir Path directory) throws IOException {
        HostPort other = server(200, page, 0);

        CommandRun backup =
                against(other.toString(), "backup", directory.toString()).exitedWith(CommandFailure.RUNTIME);
        assertThat(backup.err())
                .hasLineCount(1)
                .contains(other.toString(), "set --server to the HTTP address of a RaftQueue node")
                .doesNotContain("disk");
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(ints = {500, 524})
    void proxyErrorLeavesPurgeOutcomeUnknown(int status) throws IOException {
        var client =
                new ClusterClient(List.of(ServerAddress.of(server(status, "no", 0), false)), ClientCredentials.NONE);

        assertThatThrownBy(() -> client.delete("/queues/kept/messages").json())
                .hasMessageContaining("may have been applied");
    }

    /** A static file server responds to a POST like this. */
    @Test
    void notImplementedMeansNothingWasStored() throws IOException {
        CommandRun sent = against(server(501, "<html>", 0).toString(), "send", "orders", "x");

        assertThat(sent.err()).contains("set --server to the HTTP address").doesNotContain("may or may not be stored");
        assertThat(requests).hasValue(1);
    }

    @Test
    void statusFailsOver() throws IOException {
        CommandRun status = against(server(200, "{", 9) + "," + http.address(), "status");

        assertThat(status.err()).isEmpty();
        assertThat(status.code()).isZero();
    }

    @Test
    void ackSkipsServerThatFailedTheLease() throws IOException {
        against(http.address(), "send", "acked", "x");

        CommandRun received = against(server(503, NO_LEADER, 0) + "," + http.address(), "receive", "acked");

        assertThat(received.out()).contains("\"payload\":\"x\"");
        assertThat(requests).as("a hung server would be waited for again").hasValue(1);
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
        CommandRun result =
                against(server(200, body, 0).toString(), line.split(" ")).exitedWith(CommandFailure.RUNTIME);
        assertThat(result.err()).hasLineCount(1).contains("set --server to the HTTP address of a RaftQueue node");
    }
}
