package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTPS on the server's port, and the handling of plain HTTP requests to it. */
class HttpsTest {
    private static final String HELLO =
            "POST /queues/q/messages HTTP/1.1\r\nHost: localhost:1\r\nContent-Length: 5\r\n";

    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private final RaftQueue<String> queue = node.queue("q", PayloadCodec.string());
    private HttpAdapter http;

    @TempDir
    Path directory;

    private SSLSocket connect(String... versions) throws IOException {
        int port = URI.create("http://" + http.address()).getPort();
        var socket = (SSLSocket) Https.client().getSocketFactory().createSocket("localhost", port);
        socket.setEnabledProtocols(versions);
        socket.startHandshake();
        return socket;
    }

    private RawHttp.RawResponse plain(String request) throws IOException {
        try (var client = new RawHttp(
                "127.0.0.1:" + URI.create("http://" + http.address()).getPort())) {
            client.write(request);
            return client.read();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
    void aClientNeedsNoCertificate(String version) throws Exception {
        http = resources.add(Https.builder(node).start());
        try (SSLSocket socket = connect(version)) {
            assertThat(socket.getSession().getProtocol()).isEqualTo(version);
        }
        HttpClient client = HttpClient.newBuilder().sslContext(Https.client()).build();
        var url = URI.create("https://" + http.address() + "/queues/q/messages");
        String large = "x".repeat(1 << 20);
        for (String body : List.of("hello", large)) {
            HttpRequest send = HttpRequest.newBuilder(url)
                    .POST(HttpRequest.BodyPublishers.ofString(body))
                    .build();
            assertThat(client.send(send, HttpResponse.BodyHandlers.ofString()).statusCode())
                    .isEqualTo(201);
        }
        HttpRequest browse = HttpRequest.newBuilder(url).build();
        assertThat(client.send(browse, HttpResponse.BodyHandlers.ofString()).body())
                .contains("\"hello\"", large);
        HttpRequest front = HttpRequest.newBuilder(url.resolve("/")).build();
        assertThat(client.send(front, HttpResponse.BodyHandlers.ofString()).body())
                .contains("https://" + http.address() + "/stats");
    }

    @Test
    void plainRequestIsRejectedAndNothingIsStored() throws IOException {
        http = resources.add(Https.builder(node).start());
        RawHttp.RawResponse response;
        try (var audit = new LoggedLines("io.raftqueue.audit")) {
            response = plain(HELLO + "Authorization: Bearer rq_secret\r\n\r\nhello");
            assertThat(audit.drain())
                    .containsExactly("INFO - from 127.0.0.1: refused with 400: POST /queues/q/messages");
        }
        assertStatus(400, response);
        assertThat(response.text())
                .contains("urn:raftqueue:not-applied:use-https", "https://localhost:1", "create a new one")
                .doesNotContain("rq_secret");
        assertStatus(400, plain("GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"));
        assertThat(queue.size()).isZero();
    }

    @Test
    void preferModeServesAndCountsInsecureRequests() throws Exception {
        Path access = directory.resolve("access.txt");
        String ops = AccessFile.addToken(access, "ops", List.of("admin"));
        Https.builder(node).access(access).start().close();
        http = resources.add(HttpAdapter.builder(node)
                .address("localhost:0")
                .tls(Https.tls().prefer())
                .access(access)
                .start());
        assertStatus(201, plain(HELLO + "\r\nhello"));
        assertStatus(201, plain(HELLO + "Authorization: Bearer " + ops + "\r\n\r\nhello"));
        try (SSLSocket socket = connect("TLSv1.3")) {
            socket.getOutputStream().write((HELLO + "\r\nhello").getBytes(US_ASCII));
            assertThat(new String(socket.getInputStream().readNBytes(12), US_ASCII))
                    .endsWith("201");
        }
        assertThat(queue.size()).isEqualTo(3);
        assertThat(plain("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n").text())
                .contains(
                        "raftqueue_http_unprepared_total{why=\"plain\"} 3",
                        "raftqueue_http_unprepared_total{why=\"tokenless\"} 3");
    }

    @Test
    @Tag("gate")
    void aNewCertificateIsUsedWithoutARestart() throws Exception {
        Path file = Https.AUTHORITY.issue("localhost").writeTo(directory.resolve("node.pem"));
        http = resources.add(HttpAdapter.builder(node)
                .address("localhost:0")
                .tls(Tls.pem(file))
                .start());
        X509Certificate before = certificate();
        try (SSLSocket open = connect("TLSv1.3")) {
            TestAuthority.Issued next = Https.AUTHORITY.issue("localhost");
            next.writeTo(file);
            await().until(() -> certificate().equals(next.certificate()));
            assertThat(before).isNotEqualTo(next.certificate());
            open.getOutputStream().write((HELLO + "\r\nhello").getBytes(US_ASCII));
            assertThat(open.getInputStream().read()).isEqualTo('H');
        }
    }

    private X509Certificate certificate() throws IOException {
        try (SSLSocket socket = connect("TLSv1.3")) {
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        }
    }

    /** Connections that never start a request must not leak. */
    @Test
    void failedHandshakeClosesOnlyItsConnection() throws IOException {
        http = resources.add(Https.builder(node).start());
        int port = URI.create("http://" + http.address()).getPort();
        for (byte[] garbage : List.of(new byte[] {0x16, 3, 1, 0, 5, 1, 2, 3, 4, 5}, new byte[] {0x16}, new byte[0])) {
            try (var client = new RawHttp("127.0.0.1:" + port)) {
                client.write(garbage);
            }
        }
        assertThatThrownBy(() -> connect("TLSv1.1")).isInstanceOf(SSLHandshakeException.class);
        try (SSLSocket socket = connect("TLSv1.3")) {
            assertThat(socket.isConnected()).isTrue();
        }
    }

    @Test
    void externalAddressRequiresTlsAndTokens() throws IOException {
        Path access = directory.resolve("access.txt");
        AccessFile.addToken(access, "ops", List.of("admin"));
        String address = ":" + FreePorts.one();
        Supplier<HttpAdapterBuilder> external = () -> HttpAdapter.builder(node).address(address);
        assertRefused(
                external.get(),
                "neither encryption nor authentication",
                ".tls(Tls.pem(Path.of(\"certs/node01.pem\")))",
                "-insecure");
        assertRefused(external.get().access(access), "no encryption");
        assertRefused(external.get().tls(Https.tls()), "no authentication");
        assertRefused(
                external.get().tls(Https.tls().prefer()).access(access), "prefer()"); // it does not enforce tokens
        assertRefused(HttpAdapter.builder(node).access(directory.resolve("none.txt")), "queue token NAME ROLES");
    }

    private static void assertRefused(HttpAdapterBuilder builder, String... texts) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.start().close())
                .withMessageContainingAll(texts);
    }
}
