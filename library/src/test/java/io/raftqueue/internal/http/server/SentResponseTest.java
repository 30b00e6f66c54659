package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.ProblemJson;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No account covers a response that has been sent, so its connection must not keep it on the heap. */
class SentResponseTest {
    private static final String LARGE = "GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String WAITING = "GET /waiting HTTP/1.1\r\nHost: localhost\r\n\r\n";

    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture();

    private final CompletableFuture<WeakReference<byte[]>> sentBody = new CompletableFuture<>();
    private final CompletableFuture<Response> nextResponse = new CompletableFuture<>();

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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void isFreedWhileTheNextRequestWaits(boolean pipelined) throws IOException {
        UndertowServer server = TestServers.start(fixture.node, TestServers.DEFAULT_LIMITS, null, this::addRoutes);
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
        } finally {
            server.close();
        }
    }
}
