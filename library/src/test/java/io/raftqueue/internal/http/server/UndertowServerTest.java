package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.ProblemJson;
import io.raftqueue.internal.http.routes.RestApi;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the server does for the routes of any protocol. */
class UndertowServerTest {
    private static final ErrorFormat XML =
            (error, bare) -> bare.withBody("text/xml", "<Error>" + error.problem() + "</Error>");
    private static final String LARGE = "GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String WAITING = "GET /waiting HTTP/1.1\r\nHost: localhost\r\n\r\n";

    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture();

    @AutoClose
    private UndertowServer server;

    private final CompletableFuture<WeakReference<byte[]>> sentBody = new CompletableFuture<>();
    private final CompletableFuture<Response> nextResponse = new CompletableFuture<>();

    @TempDir
    private Path directory;

    private String sender;
    private String browser;

    /** A protocol beside the REST API declares its own roles and error format, and the server applies both. */
    private void startWithXml() throws IOException {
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
        startWithXml();
        assertThat(post("/xml", 1, sender)).isEqualTo("<Error>QUEUE_FULL</Error>");
    }

    @Test
    void errorsBeforeTheHandlerHaveTheFormatOfTheRoute() throws IOException {
        startWithXml();
        assertThat(post("/xml", 1)).isEqualTo("<Error>NO_TOKEN</Error>");
        assertThat(post("/xml", 1, browser)).isEqualTo("<Error>NOT_ALLOWED</Error>");
        assertThat(post("/xml", 5, sender)).isEqualTo("<Error>TOO_LARGE</Error>");
        assertThat(post("/xml", 1, sender, "Content-Encoding: gzip")).isEqualTo("<Error>ENCODED</Error>");
    }

    @Test
    void otherRequestsGetProblemJson() throws IOException {
        startWithXml();
        assertThat(post("/send", 1)).contains("urn:raftqueue:not-applied:no-token");
        assertThat(post("/nowhere", 1, sender)).contains("urn:raftqueue:not-applied:not-found");
    }

    private void addRoutes(Protocol.Context context) {
        Call.Handler large = call -> {
            var body = new byte[100_000];
            sentBody.complete(new WeakReference<>(body));
            return CompletableFuture.supplyAsync(() -> Response.of(200, Response.TEXT, body), context.blocking());
        };
        context.routes().add("GET", "/large", route(large));
        context.routes().add("GET", "/waiting", route(call -> nextResponse));
    }

    private static Route route(Call.Handler handler) {
        return new Route(handler, Permission.PUBLIC, ProblemJson.FORMAT, 0, Set.of());
    }

    /** The server exits for a class that it cannot load, but only if the error itself is logged. */
    @Test
    void failureOfAStreamedResponseIsLoggedWithItsCause() throws IOException {
        var missing = new NoClassDefFoundError("io/raftqueue/Missing");
        server = TestServers.start(fixture.node, TestServers.DEFAULT_LIMITS, null, this::addRoutes);
        nextResponse.complete(
                Response.of(200, Response.TEXT, new byte[1]).followedBy(() -> CompletableFuture.failedFuture(missing)));
        try (var log = new LoggedLines(ServerLog.NAME);
                var connection = new RawHttp(server.address())) {
            connection.write(WAITING);

            await().until(() -> !log.causes().isEmpty());
            assertThat(log.causes()).containsExactly(missing);
        }
    }

    /** No account covers a response that has been sent, so its connection must not keep it on the heap. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sentResponseIsFreedWhileTheNextRequestWaits(boolean pipelined) throws IOException {
        server = TestServers.start(fixture.node, TestServers.DEFAULT_LIMITS, null, this::addRoutes);
        try (var connection = new RawHttp(server.address())) {
            connection.write(pipelined ? LARGE + WAITING : LARGE);
            assertThat(connection.read().body()).hasSize(100_000);
            connection.write(pipelined ? "" : WAITING);

            await().until(() -> {
                System.gc();
                return sentBody.join().refersTo(null);
            });
            nextResponse.complete(Response.empty(204));
            assertThat(connection.read().status()).isEqualTo(204);
        }
    }
}
