package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.secrets.CertificateDirectory;
import io.raftqueue.server.secrets.Host;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that {@code queue status} names the cause and the remedy when a node rejects it or it does not trust the node.
 */
class HttpsErrorsTest {
    @TempDir
    Path directory;

    private Path ca = Path.of("");

    private static Path certificates(Path directory, Instant created, Instant issued) throws Exception {
        CertificateDirectory certificates = CertificateDirectory.open(directory, "shop", created);
        certificates.issue("node01", List.of(new Host("localhost"), new Host("127.0.0.1")), issued);
        return certificates.ca();
    }

    private String status(String address, String... flags) {
        var line = new ArrayList<>(List.of("status", address));
        line.addAll(List.of(flags));
        CommandRun run = CommandRun.queue(Map.of(), line.toArray(String[]::new)).exitedWith(CommandFailure.RUNTIME);
        return run.out() + run.err();
    }

    @BeforeEach
    void createCertificates() throws Exception {
        ca = certificates(directory.resolve("certs"), Instant.now(), Instant.now());
    }

    @Test
    void aNodeWithTlsAndTokens() throws Exception {
        Path access = directory.resolve("access.txt");
        Path token = Files.writeString(
                directory.resolve("shop.token"), AccessFile.addToken(access, "shop", List.of("send")) + "\n");
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = HttpAdapter.builder(node)
                        .address("127.0.0.1:0")
                        .tls(Tls.pem(directory.resolve("certs/node01.pem")))
                        .access(access)
                        .start()) {
            assertThat(status(http.address())).contains("requires https: add --ca=FILE");
            assertThat(status(http.address(), "--ca=" + ca))
                    .contains("there is no token", "pass the token with --token-file=FILE or in RAFTQUEUE_TOKEN");
            assertThat(status(http.address(), "--ca=" + ca, "--token-file=" + token))
                    .contains("this needs role browse for all queues, and client shop has only: send");
            Path another = certificates(directory.resolve("others"), Instant.now(), Instant.now());
            assertThat(status(http.address(), "--ca=" + another))
                    .contains("its certificate is from an untrusted CA: set --ca to the ca.pem of its cluster");
        }
    }

    @Test
    void aNodeWithoutTls() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            assertThat(status(http.address(), "--ca=" + ca))
                    .contains("it speaks plain HTTP and not https: remove --ca");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aCertificateForOtherNames() throws Exception {
        assertThat(statusOutput("certs", "127.0.0.2", ca))
                .contains("its certificate is not for this name or address", "127.0.0.2");
    }

    @Test
    void anExpiredCertificate() throws Exception {
        Instant then = Instant.now().minus(Duration.ofDays(1_000));
        Path old = certificates(directory.resolve("old"), then, then);

        assertThat(statusOutput("old", "127.0.0.1", old)).contains("its certificate has expired", "to renew it");
    }

    private String statusOutput(String certificates, String host, Path trusted) throws Exception {
        HttpsServer server = HttpsServer.create(new InetSocketAddress(host, 0), 0);
        try (NodeTls tls =
                NodeTls.ofServer(Tls.pem(directory.resolve(certificates).resolve("node01.pem")))) {
            server.setHttpsConfigurator(new HttpsConfigurator(tls.https()));
            server.start();
            return status(
                    new HostPort(host, ((HttpServer) server).getAddress().getPort()).toString(), "--ca=" + trusted);
        } finally {
            server.stop(0);
        }
    }
}
