package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.routes.RestApi;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A protocol beside the REST API declares its own roles and error format, and the server applies both. */
class SecondProtocolTest {
    private static final ErrorFormat XML =
            (error, bare) -> bare.withBody("text/xml", "<Error>" + error.problem() + "</Error>");

    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture();

    @AutoClose
    private UndertowServer server;

    private String sender;
    private String browser;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        Path access = directory.resolve("access.txt");
        sender = "Authorization: Bearer " + AccessFile.addToken(access, "sender", List.of("send"));
        browser = "Authorization: Bearer " + AccessFile.addToken(access, "browser", List.of("browse"));
        Call.Handler full = call -> {
            throw Problem.QUEUE_FULL.reject("full");
        };
        Protocol xml = context -> context.routes()
                .add("POST", "/xml", new Route(full, Permission.onQueue(ClientRole.SEND, "q"), XML, 4, Set.of()));
        server = TestServers.start(
                fixture.node, TestServers.DEFAULT_LIMITS, new CurrentAccess(access), new RestApi(fixture.node), xml);
    }

    private String post(String path, int bytes, String... headers) throws IOException {
        return RawHttp.once(server.address(), "POST " + path + " HTTP/1.1", List.of(headers), new byte[bytes])
                .text();
    }

    @Test
    void errorsOfTheHandlerHaveTheFormatOfTheRoute() throws IOException {
        assertThat(post("/xml", 1, sender)).isEqualTo("<Error>QUEUE_FULL</Error>");
    }

    @Test
    void errorsBeforeTheHandlerHaveTheFormatOfTheRoute() throws IOException {
        assertThat(post("/xml", 1)).isEqualTo("<Error>NO_TOKEN</Error>");
        assertThat(post("/xml", 1, browser)).isEqualTo("<Error>NOT_ALLOWED</Error>");
        assertThat(post("/xml", 5, sender)).isEqualTo("<Error>TOO_LARGE</Error>");
        assertThat(post("/xml", 1, sender, "Content-Encoding: gzip")).isEqualTo("<Error>ENCODED</Error>");
    }

    @Test
    void otherRequestsGetProblemJson() throws IOException {
        assertThat(post("/send", 1)).contains("urn:raftqueue:not-applied:no-token");
        assertThat(post("/nowhere", 1, sender)).contains("urn:raftqueue:not-applied:not-found");
    }
}
