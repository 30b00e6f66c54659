package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters whose members authenticate each other by certificate. */
class ClusterOverTlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final TestAuthority shop = new TestAuthority("shop");
    private final List<RaftNode> nodes = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        nodes.forEach(RaftNode::close);
    }

    private RaftNodeBuilder builder(String id) {
        return RaftNode.builder()
                .transport(TestTransport.SELECTED)
                .id(id)
                .directory(directory.resolve(id))
                .jmx(false);
    }

    private RaftNodeBuilder builder(String id, TestAuthority.Issued certificate) {
        return builder(id).tls(Tls.pem(certificate.writeTo(directory.resolve(id + ".pem"))));
    }

    private RaftNode start(RaftNodeBuilder builder) {
        RaftNode node = builder.start();
        nodes.add(node);
        return node;
    }

    private List<Integer> startThree() throws InterruptedException {
        List<Integer> ports = FreePorts.of(4);
        String[] members = new String[3];
        for (int i = 0; i < 3; i++) {
            members[i] = "node0" + (i + 1) + "=localhost:" + ports.get(i);
        }
        for (int i = 1; i <= 3; i++) {
            start(builder("node0" + i, shop.member("node0" + i)).members(members));
        }
        nodes.get(0).awaitReady(TIMEOUT);
        return ports;
    }

    @Test
    @Tag("slow")
    void threeNodesReplicateAndAFourthJoinsByItsCertificate() throws Exception {
        List<Integer> ports = startThree();
        RaftQueue<byte[]> queue = nodes.get(0).queue("orders", PayloadCodec.bytes());
        queue.send(new byte[900_000]);
        RaftNode fourth = start(builder("node04", shop.member("node04"))
                .raftAddress("localhost:" + ports.get(3))
                .join("localhost:" + ports.get(1)));
        fourth.awaitReady(TIMEOUT);
        await().until(() -> fourth.status().members().size() == 4);
        assertThat(fourth.queue("orders", PayloadCodec.bytes()).take()).hasSize(900_000);
        assertThat(fourth.status().figures())
                .containsEntry(NodeFigure.PLAIN_CONNECTIONS.key(), 0.0)
                .containsEntry(NodeFigure.CERTIFICATE_DAYS_LEFT.key(), 364.0)
                .containsEntry(NodeFigure.CERTIFICATE_EXPIRING.key(), 0.0);
    }

    @Test
    @Tag("slow")
    void untrustedNodeCannotJoinAndBothSidesReportWhy() throws Exception {
        List<Integer> ports = startThree();
        try (var log = new LoggedLines(PeerPort.class)) {
            RaftNode untrusted = start(builder("node04", new TestAuthority("other").member("node04"))
                    .raftAddress("localhost:" + ports.get(3))
                    .join("localhost:" + ports.get(1)));
            await().untilAsserted(() -> assertThat(untrusted.status().notReady())
                    .singleElement()
                    .asString()
                    .contains("its certificate is signed by CN=shop, and this node trusts only CN=other"));
            await().pollDelay(Duration.ofSeconds(3)).until(() -> true);
            assertThat(log.drain()).singleElement().asString().contains("it rejects the certificate of this node");
            assertThat(nodes.get(0).status().members()).hasSize(3);
        }
    }

    @Test
    @Tag("slow")
    void nodeWithoutCertificateReportsWhyItCannotJoin() {
        List<Integer> ports = FreePorts.of(2);
        start(builder("node01", shop.member("node01"))
                .raftAddress("localhost:" + ports.get(0))
                .bootstrap());
        RaftNode plain =
                start(builder("node02").raftAddress("localhost:" + ports.get(1)).join("localhost:" + ports.get(0)));
        await().during(Duration.ofSeconds(3))
                .until(() -> plain.status()
                        .notReady()
                        .toString()
                        .contains("it closes each connection without a response: it may require a certificate"));
    }

    /**
     * First all files trust both authorities, then all certificates are replaced, then the old authority is removed.
     */
    @Test
    @Tag("campaign")
    void authorityIsRotatedWithoutRestart() throws Exception {
        startThree();
        RaftQueue<String> queue = nodes.get(0).queue("orders", PayloadCodec.string());
        TestAuthority next = new TestAuthority("shop");
        String both = TestAuthority.pem(shop.certificate) + TestAuthority.pem(next.certificate);
        List<UnaryOperator<String>> steps = List.of(
                id -> shop.member(id).pem() + both,
                id -> next.member(id).pem() + both,
                id -> next.member(id).pem());
        for (UnaryOperator<String> step : steps) {
            for (RaftNode node : nodes) {
                try (var log = new LoggedLines(NodeTls.class)) {
                    TestAuthority.write(directory.resolve(node.id() + ".pem"), step.apply(node.id()));
                    awaitReload(log);
                }
                queue.send("after " + node.id());
            }
        }
        for (RaftNode node : nodes) {
            node.awaitReady(TIMEOUT);
            await().until(() -> node.status().members().stream().allMatch(MemberStatus::reachable));
        }
        assertThat(queue.size()).isEqualTo(9);
    }

    @Test
    @Tag("slow")
    void invalidFileIsRejectedAndOldCertificateStays() throws Exception {
        RaftNode node = start(builder("node01", shop.member("node01")).standalone());
        Path file = directory.resolve("node01.pem");
        String good = Files.readString(file);
        try (var log = new LoggedLines(NodeTls.class)) {
            TestAuthority.write(file, shop.member("node02").pem());
            await().until(() -> !log.peek().isEmpty());
            assertThat(log.drain())
                    .singleElement()
                    .asString()
                    .startsWith("ERROR the new certificates are rejected, and the old ones stay")
                    .contains("its certificate is for urn:raftqueue:shop:node02, and this node is node01");
            node.queue("orders", PayloadCodec.string()).send("goes on");
            TestAuthority.write(file, good.replace("-----END PRIVATE KEY-----", ""));
            await().until(() -> log.drain().stream().anyMatch(line -> line.contains("is truncated")));
            TestAuthority.write(file, shop.issue("urn:raftqueue:shop:node01").pem());
            awaitReload(log);
        }
    }

    @Test
    @Tag("slow")
    void upcomingExpiryIsLogged() {
        Instant soon = Instant.now().plus(Duration.ofDays(10)).plusSeconds(600);
        try (var log = new LoggedLines(NodeTls.class)) {
            start(builder("node01", shop.issue(soon.minus(Duration.ofDays(365)), soon, "urn:raftqueue:shop:node01"))
                    .standalone());
            await().until(() -> log.drain().stream()
                    .anyMatch(
                            line -> line.startsWith("WARN the certificate of") && line.contains("expires in 10 days")));
        }
    }

    /** Many applications create a new context on each call. */
    @Test
    @Tag("slow")
    void applicationContextIsUsedAndReloaded() throws Exception {
        var certificate = new AtomicReference<>(shop.member("node01"));
        RaftNode node = start(builder("node01").standalone().tls(Tls.of(() -> context(certificate.get()))));
        node.awaitReady(TIMEOUT);
        try (var log = new LoggedLines(NodeTls.class)) {
            certificate.set(shop.member("node01"));
            awaitReload(log);
        }
    }

    /** As when a class is missing after a redeployment, or memory is briefly exhausted. */
    @Test
    @Tag("campaign")
    void contextSupplierIsRetriedAfterError() {
        SSLContext first = context(shop.member("node01"));
        var calls = new AtomicInteger();
        start(builder("node01").standalone().tls(Tls.of(() -> {
            if (calls.incrementAndGet() == 2) {
                throw new NoClassDefFoundError("com/shop/Certificates");
            }
            return first;
        })));
        await().until(() -> calls.get() > 2);
    }

    private static void awaitReload(LoggedLines log) {
        await().until(() -> log.drain().stream().anyMatch(line -> line.contains(": reloaded, ")));
    }

    private SSLContext context(TestAuthority.Issued issued) {
        try {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(null, null);
            keys.setKeyEntry("own", issued.key(), new char[0], new Certificate[] {issued.certificate()});
            keys.setCertificateEntry("shop", shop.certificate);
            var keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keyManagers.init(keys, new char[0]);
            var trustManagers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trustManagers.init(keys);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new AssertionError(e);
        }
    }
}
