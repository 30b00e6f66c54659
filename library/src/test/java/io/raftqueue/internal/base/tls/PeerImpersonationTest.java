package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.engine.net.Frames;
import io.raftqueue.internal.engine.net.FramesTest;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A non-member with a valid certificate impersonates another node, or makes requests reserved for members. */
class PeerImpersonationTest {
    private static final int TIMEOUT_MILLIS = 10_000;

    private final TestAuthority shop = new TestAuthority("shop");
    private final UUID incarnation = UUID.randomUUID();
    private final int port = FreePorts.one();
    private ServerSocket replyPort;
    private NodeTls tls;
    private RaftNode node;
    private LoggedLines log;

    @TempDir
    Path directory;

    private Tls certificate(String id) {
        return Tls.pem(shop.member(id).writeTo(directory.resolve(id + ".pem")));
    }

    @BeforeEach
    void open() throws Exception {
        log = new LoggedLines(PeerPort.class);
        node = RaftNode.builder()
                .id("node01")
                .directory(directory.resolve("node01"))
                .raftAddress("localhost:" + port)
                .bootstrap()
                .jmx(false)
                .tls(certificate("node01"))
                .start();
        node.awaitReady(Duration.ofSeconds(60));
        tls = NodeTls.ofMember(certificate("node02"), "node02");
        replyPort = new ServerSocket(0, 8, InetAddress.getByName("localhost"));
        replyPort.setSoTimeout(TIMEOUT_MILLIS);
    }

    @AfterEach
    void close() throws IOException {
        node.close();
        replyPort.close();
        tls.close();
        log.close();
    }

    private Socket send(String id, UUID sender, @Nullable UUID to, PeerMessage message) throws IOException {
        Socket socket = new Socket(InetAddress.getByName("localhost"), port);
        TlsConnection connection = tls.connect(socket, false, TIMEOUT_MILLIS);
        byte[] frame =
                PeerCodec.encode(new Envelope(null, sender, id, "localhost:" + replyPort.getLocalPort(), to, message));
        connection.write(ByteBuffer.wrap(Frames.greeting(Transport.DIRECT, 7)));
        connection.write(ByteBuffer.wrap(FramesTest.frame(frame)));
        return socket;
    }

    /** Returns the node's response, which it sends to the non-member's address. */
    private Envelope readResponse() throws IOException {
        try (Socket back = replyPort.accept()) {
            TlsConnection connection = tls.accept(back, back.getInputStream(), TIMEOUT_MILLIS);
            connection.write(ByteBuffer.wrap(new byte[] {1}));
            DataInputStream in = new DataInputStream(connection.input());
            Frames.readGreeting(Transport.DIRECT, in);
            return PeerCodec.decode(FramesTest.read(in));
        }
    }

    private void assertRejected(String id, UUID sender) throws IOException {
        try (Socket socket = send(id, sender, null, new Hello("localhost:" + port))) {
            await().untilAsserted(() -> assertThat(log.drain())
                    .anyMatch(line -> line.contains(
                            "it claims to be node01, and its certificate is for urn:raftqueue:shop:node02")));
            assertThat(socket.isConnected()).isTrue();
        }
    }

    @Test
    void impersonationByIdIsRejected() throws IOException {
        assertRejected("node01", incarnation);
    }

    @Test
    void impersonationByIncarnationIsRejected() throws IOException {
        try (Socket first = send("node02", incarnation, null, new Hello("localhost:" + port))) {
            UUID member = readResponse().sender();
            assertThat(first.isConnected()).isTrue();
            assertRejected("node02", member);
        }
    }

    @Test
    void nonMemberCanOnlyJoinItself() throws IOException {
        var removal = new Admin(3, Admin.Kind.REMOVE, "node01", "", true, 10_000);
        try (Socket requester = send("node02", incarnation, null, removal)) {
            assertThat(readResponse().message())
                    .isInstanceOfSatisfying(
                            AdminResponse.class,
                            response -> assertThat(response.text())
                                    .contains("node02 is not a member, and so can only join itself"));
            assertThat(requester.isConnected()).isTrue();
        }
    }
}
