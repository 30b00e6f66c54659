package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.engine.net.Frames;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Which peers the Raft port of a node with certificates accepts, and what it logs about the others. */
@Tag("slow")
class RaftPortAuthenticationTest {
    private static final TestAuthority SHOP = new TestAuthority("shop");

    private final int port = FreePorts.one();

    @AutoClose
    private final LoggedLines log = new LoggedLines(PeerPort.class);

    @AutoClose
    private RaftNode node;

    @TempDir
    Path directory;

    @BeforeEach
    void open() {
        node = RaftNode.builder()
                .id("node01")
                .directory(directory.resolve("node01"))
                .raftAddress("localhost:" + port)
                .bootstrap()
                .jmx(false)
                .tls(Tls.pem(SHOP.member("node01").writeTo(directory.resolve("node01.pem"))))
                .start();
    }

    static SSLContext context(TestAuthority.Issued... issued) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        KeyManager[] keys = issued.length == 0
                ? null
                : new KeyManager[] {new SingleKeyManager(issued[0].key(), List.of(issued[0].certificate()))};
        context.init(keys, new TrustManager[] {new TrialHandshake.TrustsAll()}, null);
        return context;
    }

    private SSLSocket dial(SSLContext context) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("localhost", port);
        socket.setSoTimeout(10_000);
        return socket;
    }

    /** Whether the node responds to a greeting, as it does for a member. */
    private static boolean isAccepted(Socket socket) {
        try (socket) {
            socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 7));
            return socket.getInputStream().read() >= 0;
        } catch (IOException refused) {
            return false;
        }
    }

    private void assertRejectionLogged(String reason) {
        await().until(() -> !log.peek().isEmpty());
        assertThat(log.drain())
                .singleElement()
                .asString()
                .startsWith("WARN rejected a connection from /127.0.0.1")
                .contains(reason);
    }

    private void assertRejected(TestAuthority.Issued certificate, String reason) throws Exception {
        assertThat(isAccepted(dial(context(certificate)))).isFalse();
        assertRejectionLogged(reason);
    }

    @Test
    void memberOfSameClusterIsAccepted() throws Exception {
        assertThat(isAccepted(dial(context(SHOP.member("node02"))))).isTrue();
        assertThat(log.drain()).isEmpty();
    }

    static Stream<Arguments> unacceptableCertificates() {
        Instant now = Instant.now();
        String member = "urn:raftqueue:shop:node02";
        return Stream.of(
                arguments("that is another one of the same name", new TestAuthority("shop").member("node02")),
                arguments(
                        "signed by CN=other, and this node trusts only CN=shop",
                        new TestAuthority("other").member("node02")),
                arguments(
                        "its certificate expired at ", SHOP.issue(now.minusSeconds(90), now.minusSeconds(30), member)),
                arguments(
                        "compare the clocks of both machines",
                        SHOP.issue(now.plusSeconds(600), now.plusSeconds(900), member)),
                arguments(
                        "is for urn:raftqueue:test:node01, and this node is in cluster shop",
                        SHOP.issue("urn:raftqueue:test:node01")),
                arguments(
                        "is for node01.shop, and this node is in cluster shop",
                        SHOP.issue("localhost", "node01.shop")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("unacceptableCertificates")
    void unacceptableCertificateIsRejected(String reason, TestAuthority.Issued certificate) throws Exception {
        assertRejected(certificate, reason);
    }

    @Test
    void peerWithoutCertificateIsRejected() throws Exception {
        assertThat(isAccepted(dial(context()))).isFalse();
        assertRejectionLogged("it presents no certificate: start that node with its own");
    }

    @Test
    void olderTlsIsRejected() throws Exception {
        SSLSocket socket = dial(context(SHOP.member("node02")));
        socket.setEnabledProtocols(new String[] {"TLSv1.2"});
        assertThat(isAccepted(socket)).isFalse();
        assertRejectionLogged("members use TLS 1.3");
    }

    @Test
    void plaintextPeerIsRejected() throws Exception {
        Socket socket = new Socket(InetAddress.getByName("localhost"), port);
        socket.setSoTimeout(10_000);
        assertThat(isAccepted(socket)).isFalse();
        assertRejectionLogged("it connected without TLS: start that node with a certificate");
    }

    /** The JDK does not verify the certificate of such a session again. */
    @Test
    void expiredCertificateIsRejectedOnResumedSession() throws Exception {
        Instant end = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(4);
        SSLContext context = context(SHOP.issue(end.minusSeconds(60), end, "urn:raftqueue:shop:node02"));
        SSLSocket first = dial(context);
        assertThat(isAccepted(first)).isTrue();
        await().atMost(Duration.ofSeconds(20)).until(() -> Instant.now().isAfter(end.plusMillis(10)));
        SSLSocket again = dial(context);
        assertThat(isAccepted(again)).isFalse();
        assertThat(again.getSession().getCreationTime())
                .as("resumed")
                .isEqualTo(first.getSession().getCreationTime());
        assertRejectionLogged("its certificate expired at ");
    }

    /** A connection is closed when its certificate expires. */
    @Test
    void connectionIsClosedWhenCertificateExpires() throws Exception {
        Instant end = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(4);
        try (Socket socket = dial(context(SHOP.issue(end.minusSeconds(60), end, "urn:raftqueue:shop:node02")))) {
            socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 7));
            assertThat(socket.getInputStream().read()).isPositive();
            socket.setSoTimeout(30_000);
            assertThat(isClosedByPeer(socket)).isTrue();
            assertThat(Instant.now()).isAfterOrEqualTo(end);
        }
    }

    @Test
    void compromisedCertificateIsLockedOutImmediately() throws Exception {
        try (Socket socket = dial(context(SHOP.member("node02")))) {
            socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 7));
            assertThat(socket.getInputStream().read()).isPositive();
            InternalNode.of(node).tls().lockOut(id -> id.equals("node02"));
            assertThat(isClosedByPeer(socket)).isTrue();
        }
        assertRejected(SHOP.member("node02"), "the certificate for urn:raftqueue:shop:node02 is locked out");
        assertThat(isAccepted(dial(context(SHOP.member("node03"))))).isTrue();
    }

    /** The old connection may be dead without this side knowing. */
    @Test
    void aMemberHasOneConnectionOfEachKind() throws Exception {
        SSLContext member = context(SHOP.member("node02"));
        try (Socket old = connectAndGreet(member, "raftqueue");
                Socket data = connectAndGreet(member, "raftqueue-data");
                Socket newest = connectAndGreet(member, "raftqueue")) {
            assertThat(isClosedByPeer(old)).isTrue();
            data.setSoTimeout(300);
            newest.setSoTimeout(300);
            assertThat(isClosedByPeer(data) || isClosedByPeer(newest)).isFalse();
        }
    }

    private Socket connectAndGreet(SSLContext context, String protocol) throws IOException {
        SSLSocket socket = dial(context);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        socket.setSSLParameters(parameters);
        socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 7));
        assertThat(socket.getInputStream().read()).isPositive();
        return socket;
    }

    private static boolean isClosedByPeer(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() < 0;
        } catch (java.net.SocketTimeoutException e) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    /** They have no certificate, and never finish their handshakes. */
    @Test
    void unfinishedHandshakesDoNotBlockMembers() throws Exception {
        byte[] beginning = {0x16, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3};
        var open = new ConcurrentLinkedQueue<Socket>();
        var done = new AtomicBoolean();
        var connects = new Semaphore(200);
        Thread flooder = new Thread(() -> {
            while (!done.get()) {
                connects.acquireUninterruptibly();
                try {
                    Socket socket = new Socket(InetAddress.getByName("localhost"), port);
                    open.add(socket);
                    socket.getOutputStream().write(beginning);
                    if (open.size() > 200) {
                        open.remove().close();
                    }
                } catch (IOException closed) {
                    // expected
                }
            }
        });
        flooder.start();
        try {
            await().until(() -> open.size() > 150);
            SSLContext member = context(SHOP.member("node02"));
            int accepted = 0;
            for (int i = 0; i < 20; i++) {
                // The port stays full. More connections during one handshake would evict it as the oldest.
                connects.drainPermits();
                connects.release(PeerPort.MAX_INBOUND / 2);
                accepted += isAccepted(dial(member)) ? 1 : 0;
            }
            assertThat(accepted).isGreaterThan(15);
        } finally {
            done.set(true);
            connects.release();
            flooder.join();
            for (Socket socket : open) {
                socket.close();
            }
        }
    }
}
