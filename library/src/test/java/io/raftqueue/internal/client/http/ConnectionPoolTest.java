package io.raftqueue.internal.client.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.base.tls.ClientTrust;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the pool against a stub server that responds with canned bytes. */
class ConnectionPoolTest {
    private static final int LONG_TIMEOUT_MILLIS = 60_000;
    private static final String HELLO = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
    private static final HttpRequest GET = new HttpRequest("GET", "/", List.of(), new byte[0]);
    private static final TestAuthority AUTHORITY = new TestAuthority("shop");

    @TempDir
    Path directory;

    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
    private final ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    private final ConnectionPool pool =
            new ConnectionPool(address("127.0.0.1:" + server.getLocalPort()), null, Clock.SYSTEM, threads);
    private final ProxySelector defaultProxies = ProxySelector.getDefault();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final List<String> hosts = new CopyOnWriteArrayList<>();
    private final AtomicInteger connections = new AtomicInteger();
    private final AtomicInteger ended = new AtomicInteger();

    ConnectionPoolTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        ProxySelector.setDefault(defaultProxies);
        pool.close();
        server.close();
        threads.shutdownNow();
    }

    private static ServerAddress address(String text) {
        return ServerAddresses.parse(List.of(text)).all().get(0);
    }

    private NodeTls serverTls(String host) {
        return NodeTls.ofServer(Tls.pem(AUTHORITY.issue(host).writeTo(directory.resolve("server.pem"))));
    }

    private ConnectionPool securePool(ServerAddress address) {
        Path ca = AUTHORITY.writeCertificate(directory.resolve("ca.pem"));
        return new ConnectionPool(address, ClientTrust.of(Tls.trust(ca)), Clock.SYSTEM, threads);
    }

    private void respondWith(String bytes, boolean closes) {
        threads.execute(() -> {
            while (!server.isClosed()) {
                try (Socket client = server.accept()) {
                    connections.incrementAndGet();
                    do {
                        requests.add(ResponseHead.line(client.getInputStream()));
                        hosts.add(ResponseHead.fields(client.getInputStream()).get("host"));
                        client.getOutputStream().write(bytes.getBytes(ISO_8859_1));
                    } while (!closes);
                } catch (IOException e) {
                    // the client or the test closed the connection
                }
                ended.incrementAndGet();
            }
        });
    }

    /** Pools a connection and returns the server's end, so that a short timeout cannot expire while connecting. */
    private Socket connect() throws Exception {
        var response = threads.submit(() -> get());
        Socket client = server.accept();
        respond(client, HELLO);
        assertThat(response.get()).isEqualTo("hello");
        return client;
    }

    @Test
    void requestWrittenByAnotherThreadIsReadByTheOneThatStandsBy() throws Exception {
        try (Socket client = connect()) {
            Standby standby = pool.standBy();
            var body = threads.submit(() -> {
                assertThat(standby.await()).isTrue();
                return read(standby.response());
            });
            assertThat(pool.standBy()).as("its connection is taken").isNull();

            standby.write(GET, LONG_TIMEOUT_MILLIS);
            standby.cancel();
            respond(client, HELLO);

            assertThat(body.get()).isEqualTo("hello");
            assertThat(pool.standBy()).as("its connection is idle again").isNotNull();
        }
    }

    @Test
    void standbyWritesNothingAfterUnsolicitedBytes() throws Exception {
        try (Socket client = connect()) {
            Standby standby = pool.standBy();
            client.getOutputStream().write(HELLO.getBytes(ISO_8859_1));

            assertThat(standby.await()).isFalse();
            standby.write(GET, LONG_TIMEOUT_MILLIS);

            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    /** A caller could write before the reading thread has noticed, and the outcome of its request would be unknown. */
    @Test
    void connectionThatEndedWhileIdleGetsNoStandby() throws Exception {
        var clock = new ManualClock();
        try (var timed = new ConnectionPool(pool.server(), null, clock, clock.newSteppedScheduler())) {
            var body = threads.submit(() -> read(timed.send(GET, LONG_TIMEOUT_MILLIS, 0)));
            try (Socket client = server.accept()) {
                respond(client, HELLO);
                body.get();
            }
            clock.advance(Duration.ofSeconds(1));

            assertThat(timed.standBy()).isNull();
        }
    }

    @Test
    void interruptedCallerWritesNothingAndKeepsItsFlag() throws Exception {
        try (Socket client = connect()) {
            Standby standby = pool.standBy();

            Thread.currentThread().interrupt();
            standby.write(GET, LONG_TIMEOUT_MILLIS);

            assertThat(Thread.interrupted()).isTrue();
            assertThat(standby.await()).isFalse();
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void requestOnAStandbyTimesOut() throws Exception {
        try (Socket silent = connect()) {
            Standby standby = pool.standBy();
            standby.write(GET, 1);

            assertThat(standby.await()).isTrue();
            assertThatThrownBy(standby::response).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void failoverEndsAStandby() throws Exception {
        try (Socket client = connect()) {
            Standby standby = pool.standBy();
            var written = threads.submit(standby::await);

            pool.failOver();

            assertThat(written.get()).isFalse();
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    private static void respond(Socket client, String bytes) throws IOException {
        ResponseHead.line(client.getInputStream());
        ResponseHead.fields(client.getInputStream());
        client.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    private void assertStalledResponseTimesOut(ThrowingCallable request) throws Exception {
        try (Socket client = connect()) {
            FaultProxy.startDaemon(() -> respond(client, "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nhello"));
            assertThatThrownBy(request).isInstanceOf(SocketTimeoutException.class);
        }
    }

    private String get(ConnectionPool from) throws IOException {
        return read(from.send(GET, LONG_TIMEOUT_MILLIS, LONG_TIMEOUT_MILLIS));
    }

    private static String read(ClientResponse response) throws IOException {
        try (response) {
            return new String(response.readAllBytes(), ISO_8859_1);
        }
    }

    private String get() throws IOException {
        return get(pool);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                HELLO,
                "HTTP/1.1 100 Continue\r\n\r\n" + HELLO,
                "HTTP/1.1 200\ncontent-length:5\nCONTENT-LENGTH: 5\n\nhello",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n2;a=b\r\nhe\r\n3\r\nllo\r\n0\r\nSum: 1\r\n\r\n"
            })
    void connectionIsReused(String bytes) throws IOException {
        respondWith(bytes, false);
        assertThat(List.of(get(), get())).containsOnly("hello");
        assertThat(connections).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {HELLO, "HTTP/1.0 200 OK\r\n\r\nhello"})
    void connectionClosedByServerIsNotReused(String bytes) throws IOException {
        respondWith(bytes, true);
        assertThat(get()).isEqualTo("hello");
        await().until(() -> ended.get() == 1);
        assertThat(get()).isEqualTo("hello");
        assertThat(requests).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "SSH-2.0",
                "HTTP/1.1 200 OK\r\nContent-Le",
                "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nhello",
                "HTTP/1.1 200 OK\r\nContent-Length: -5\r\n\r\nhello",
                "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 4\r\n\r\nhello",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhello\r\n0\r\n\r\n"
            })
    void malformedResponseFailsWithoutRetry(String bytes) {
        respondWith(bytes, true);
        assertThatThrownBy(this::get).isInstanceOf(IOException.class).isNotInstanceOf(NotSentException.class);
        assertThat(requests).hasSize(1);
    }

    @Test
    void eitherTimeoutEndsStalledResponse() throws Exception {
        assertStalledResponseTimesOut(() -> read(pool.send(GET, 100, LONG_TIMEOUT_MILLIS)));
        assertStalledResponseTimesOut(() -> read(pool.sendWithin(GET, 1_000)));
    }

    @Test
    void blockedWriteTimesOut() throws Exception {
        var large = new HttpRequest("POST", "/", List.of(), new byte[32 << 20]);
        try (Socket unused = connect()) {
            assertThatThrownBy(() -> pool.sendWithin(large, 1_000)).isInstanceOf(SocketTimeoutException.class);
        }
        try (Socket unused = connect()) {
            assertThatThrownBy(() -> pool.send(large, 300, 0)).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void refusedConnectionIsNotSent() {
        try (var unreachable =
                new ConnectionPool(address("127.0.0.1:" + FreePorts.one()), null, Clock.SYSTEM, threads)) {
            assertThatThrownBy(() -> get(unreachable)).isInstanceOf(NotSentException.class);
        }
    }

    /**
     * Simulates a proxy that requires client certificates. With TLS 1.3, the client sees the rejection only on its
     * first read.
     */
    @Test
    void lateHandshakeFailureIsNotSent() {
        try (NodeTls tls = serverTls("127.0.0.1");
                var secure = securePool(pool.server())) {
            var unused = threads.submit(() -> {
                try (Socket client = server.accept()) {
                    var socket = (SSLSocket) tls.https().getSocketFactory().createSocket(client, null, false);
                    socket.setNeedClientAuth(true);
                    assertThatThrownBy(socket::startHandshake).isInstanceOf(SSLException.class);
                    return client.getInputStream().readAllBytes(); // a reset might overtake the alert
                }
            });

            assertThatThrownBy(() -> get(secure)).isInstanceOf(NotSentException.class);
        }
    }

    /** The JDK reports any close as a failed handshake during a renegotiation, or after an unusable session ticket. */
    @Test
    void failedRenegotiationLeavesOutcomeUnknown() {
        try (NodeTls tls = serverTls("127.0.0.1");
                var secure = securePool(pool.server())) {
            var read = threads.submit(() -> {
                try (Socket client = server.accept()) {
                    var socket = (SSLSocket) tls.https().getSocketFactory().createSocket(client, null, false);
                    socket.setEnabledProtocols(new String[] {"TLSv1.2"});
                    int first = socket.getInputStream().read();
                    socket.startHandshake();
                    client.shutdownOutput();
                    client.getInputStream().readAllBytes();
                    return first;
                }
            });

            assertThatThrownBy(() -> get(secure)).isNotInstanceOf(NotSentException.class);
            assertThat(read)
                    .succeedsWithin(Duration.ofMillis(LONG_TIMEOUT_MILLIS))
                    .isEqualTo((int) 'G');
        }
    }

    @Test
    void pathPrefixIsPrepended() throws IOException {
        respondWith(HELLO, true);
        try (var prefixed = new ConnectionPool(address(pool.server() + "/queue/"), null, Clock.SYSTEM, threads)) {
            assertThat(get(prefixed)).isEqualTo("hello");
        }
        assertThat(requests).containsExactly("GET /queue/ HTTP/1.1");
        assertThat(hosts).containsExactly(pool.server().toString());
    }

    @Test
    void hostHeaderOmitsDefaultPort() throws IOException {
        ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
        respondWith(HELLO, true);
        try (var proxied = new ConnectionPool(address("http://queue.invalid"), null, Clock.SYSTEM, threads)) {
            assertThat(get(proxied)).isEqualTo("hello");
        }
        assertThat(hosts).containsExactly("queue.invalid");
    }

    @Test
    void headerInjectionIsRejected() {
        assertThatThrownBy(() -> new HttpRequest("GET", "/", List.of("A", "secret\r\nB: c"), new byte[0]))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("secret");
    }

    /** Only the proxy sees the host name, which contains an underscore like Docker Compose names. */
    @Test
    void theProxyOfTheJvmIsUsed() throws Exception {
        ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
        respondWith("HTTP/1.1 403 No\r\nContent-Length: 2\r\n\r\nno", true);
        var behind = address("queue_1.invalid:3000/queue");
        try (var plain = new ConnectionPool(behind, null, Clock.SYSTEM, threads);
                var secure = new ConnectionPool(behind, ClientTrust.of(null), Clock.SYSTEM, threads)) {
            assertThat(get(plain)).isEqualTo("no");
            assertThatThrownBy(() -> get(secure))
                    .isInstanceOf(NotSentException.class)
                    .hasMessageContaining("responds with HTTP 403");
        }
        assertThat(requests)
                .containsExactly(
                        "GET http://queue_1.invalid:3000/queue/ HTTP/1.1", "CONNECT queue_1.invalid:3000 HTTP/1.1");
    }

    @Test
    void aHostNameWithAnUnderscoreIsVerified() throws Exception {
        ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
        try (NodeTls tls = serverTls("queue_1.invalid");
                var named = securePool(address("queue_1.invalid:3000"));
                var other = securePool(address("queue_2.invalid:3000"))) {
            var unused = threads.submit(() -> answerThroughTunnel(tls));
            assertThat(get(named)).isEqualTo("ok");

            unused = threads.submit(() -> answerThroughTunnel(tls));
            assertThatThrownBy(() -> get(other))
                    .isInstanceOf(NotSentException.class)
                    .hasStackTraceContaining("No subject alternative DNS name matching queue_2.invalid");
        }
    }

    /** Plays both the proxy and the server behind it. */
    private byte[] answerThroughTunnel(NodeTls tls) throws IOException {
        try (Socket client = server.accept()) {
            FaultProxy.readHead(client.getInputStream());
            client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(ISO_8859_1));
            Socket socket = tls.https().getSocketFactory().createSocket(client, null, false);
            socket.getOutputStream()
                    .write("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\nok".getBytes(ISO_8859_1));
            return socket.getInputStream().readAllBytes();
        }
    }
}
