package io.raftqueue.internal.engine.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.simulation.TestAuthority;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The outbound link to a member that has a certificate, or gets one later. The socket buffers are smaller than a TLS
 * record.
 */
class LinkOverTlsTest {
    private static final int TLS_HANDSHAKE = 0x16;
    private static final int SMALL_BUFFER_BYTES = 4_096;

    private final TestAuthority shop = new TestAuthority("shop");
    private ServerSocket member;
    private NodeTls localTls;
    private NodeTls peerTls;
    private PeerLink link;

    @TempDir
    Path directory;

    @BeforeEach
    void open() throws IOException {
        member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        member.setReceiveBufferSize(SMALL_BUFFER_BYTES);
        localTls = certificates("node01");
        peerTls = certificates("node02");
        var address = new HostPort("localhost", member.getLocalPort());
        link = new PeerLink(Transport.DIRECT, address, 1, LinkOverTlsTest::narrow, localTls, false, idle -> {});
        link.start(Thread::start);
    }

    @AfterEach
    void close() throws IOException {
        link.close();
        localTls.close();
        peerTls.close();
        member.close();
    }

    private NodeTls certificates(String id) {
        Path file = shop.member(id).writeTo(directory.resolve(id + ".pem"));
        return NodeTls.ofMember(Tls.pem(file).prefer(), id);
    }

    private static SocketChannel narrow(InetSocketAddress to, int timeoutMillis) throws IOException {
        return PeerConnections.connect(to, timeoutMillis)
                .setOption(StandardSocketOptions.SO_SNDBUF, SMALL_BUFFER_BYTES);
    }

    @Test
    @Tag("slow")
    void plaintextConnectionIsUpgradedWithoutTruncatingFrames() throws Exception {
        byte[] large = new byte[1 << 20];
        link.send(ByteParts.of(large), null);
        link.send(ByteParts.of("next".getBytes(UTF_8)), null);
        try (Socket attempt = member.accept()) {
            assertThat(attempt.getInputStream().read()).isEqualTo(TLS_HANDSHAKE);
        }
        DataInputStream secure = null;
        try (Socket plain = member.accept()) {
            var keepAlive = new KeepAlive(Transport.DIRECT, plain.getInputStream(), plain.getOutputStream());
            DataInputStream in = FramesTest.afterGreeting(keepAlive);
            member.setSoTimeout(100);
            while (secure == null) {
                keepAlive.sendIfDue(); // it is alive, but reads nothing
                try {
                    secure = overTls(member.accept());
                } catch (IOException notYet) {
                    // each attempt has a short timeout, and is retried
                }
            }
            assertThat(FramesTest.read(in)).isEqualTo(large);
            assertThat(in.read()).as("the end of the plain connection").isEqualTo(-1);
        }
        assertThat(FramesTest.readText(secure)).isEqualTo("next");
    }

    @Test
    void stoppedMemberIsNotBlamedOnTls() throws Exception {
        var address = new HostPort("localhost", member.getLocalPort());
        member.close();
        Path file = shop.member("node03").writeTo(directory.resolve("node03.pem"));
        try (NodeTls required = NodeTls.ofMember(Tls.pem(file), "node03")) {
            var dialer = new Dialer(Transport.DIRECT, address, 1, PeerConnections::connect, required, false);

            assertThatThrownBy(() -> dialer.dial(opening -> {}))
                    .isInstanceOf(ConnectException.class)
                    .hasMessageNotContaining("TLS");
        }
    }

    /** The member may start between two attempts, so a refused connection says nothing about its certificate. */
    @Test
    void refusedConnectionIsNoReasonForPlaintext() {
        var attempts = new AtomicInteger();
        PeerLink.SocketFactory starting = (to, timeoutMillis) -> {
            if (attempts.incrementAndGet() == 1) {
                throw new ConnectException("Connection refused");
            }
            return PeerConnections.connect(to, timeoutMillis);
        };
        var address = new HostPort(member.getInetAddress().getHostAddress(), member.getLocalPort());
        var dialer = new Dialer(Transport.DIRECT, address, 1, starting, localTls, false);

        assertThatThrownBy(() -> dialer.dial(opening -> {})).isInstanceOf(ConnectException.class);
    }

    /** Members may have moved, so that another one now has this address. */
    @Test
    void frameForOneMemberIsNotSentToAnother() throws Exception {
        link.send(ByteParts.of("for node03".getBytes(UTF_8)), "node03");
        link.send(ByteParts.of("for node02".getBytes(UTF_8)), "node02");
        link.send(ByteParts.of("for anybody".getBytes(UTF_8)), null);
        link.send(ByteParts.of("for node03 again".getBytes(UTF_8)), "node03");
        try (Socket socket = member.accept()) {
            DataInputStream in = overTls(socket);
            assertThat(FramesTest.readText(in)).isEqualTo("for node02");
            assertThat(FramesTest.readText(in)).isEqualTo("for anybody");
            await().until(() -> String.valueOf(link.connectionProblem())
                    .equals("the certificate there is not that of node03: urn:raftqueue:shop:node02"));
        }
    }

    /** Partial writes may end anywhere in a record or frame. */
    @Test
    void framesArriveWholeAndInOrderThroughFullBuffers() throws Exception {
        Random random = new Random(1);
        List<byte[]> frames = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            frames.add(new byte[1 + random.nextInt(5_000) + (i % 50 == 40 ? 300_000 : 0)]);
            random.nextBytes(frames.get(i));
        }
        link.send(ByteParts.of("first".getBytes(UTF_8)), null);
        try (Socket socket = member.accept()) {
            DataInputStream in = overTls(socket);
            assertThat(FramesTest.read(in)).isEqualTo("first".getBytes(UTF_8));
            for (int from = 0; from < frames.size(); from += 50) {
                List<byte[]> unread = frames.subList(from, from + 50);
                unread.forEach(payload -> link.send(ByteParts.of(payload), null));
                for (byte[] frame : unread) {
                    assertThat(FramesTest.read(in)).isEqualTo(frame);
                }
            }
        }
    }

    /** Such a connection gets no keepalives, so it is reopened every few seconds. */
    @Test
    void reconnectingToWrongMemberKeepsReportingTheProblem() throws Exception {
        var fastPolling = await().pollInterval(Duration.ofMillis(5));
        link.send(ByteParts.of("for node03".getBytes(UTF_8)), "node03");
        try (Socket first = member.accept()) {
            overTls(first);
            fastPolling.until(() -> link.connectionProblem() != null);
        }
        fastPolling.until(() -> !link.connected());
        link.send(ByteParts.of("for node03".getBytes(UTF_8)), "node03");
        try (Socket second = member.accept()) {
            overTls(second);
            fastPolling
                    .during(Duration.ofMillis(200))
                    .failFast(() -> link.connectionProblem() == null)
                    .until(link::connected);
        }
    }

    private DataInputStream overTls(Socket socket) throws IOException {
        var secure = peerTls.accept(socket, socket.getInputStream(), 2_000);
        assertThat(secure.identifies("node01")).isTrue();
        return FramesTest.afterGreeting(new KeepAlive(Transport.DIRECT, secure.input(), secure.output()));
    }
}
