package io.raftqueue.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.tls.NodeTls;
import io.raftqueue.simulation.TestAuthority;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The way out to a member that has a certificate, or gets one later. */
@Timeout(60)
class LinkOverTlsTest {
    private static final int TLS_HANDSHAKE = 0x16;

    private final TestAuthority shop = new TestAuthority("shop");
    private volatile boolean done;

    @TempDir
    Path directory;

    private NodeTls certificates(String id) {
        Path file = shop.member(id).writeTo(directory.resolve(id + ".pem"));
        return NodeTls.ofMember(Tls.pem(file).prefer(), id);
    }

    @Test
    void aPlainConnectionIsReplacedOnceTheOtherSideSpeaksTls() throws Exception {
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
                NodeTls own = certificates("node01");
                NodeTls others = certificates("node02")) {
            var address = new HostPort("localhost", member.getLocalPort());
            PeerLink link = new PeerLink(address, 1, PeerConnections::connect, own, false, idle -> {});
            link.start(Thread::start);
            Thread sender = new Thread(() -> {
                while (!done) {
                    link.send("frame".getBytes());
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
                }
            });
            sender.start();
            try (Socket attempt = member.accept()) {
                assertThat(attempt.getInputStream().read()).isEqualTo(TLS_HANDSHAKE);
            }
            try (Socket plain = member.accept()) {
                DataInputStream in = greeted(new KeepAlive(plain.getInputStream(), plain.getOutputStream()));
                assertThat(new String(FramesTest.read(in))).isEqualTo("frame");
                Thread reads = new Thread(() -> drain(in));
                reads.start();
                while (!getsAFrameOverTls(member, others)) {
                    // it tries for a short time only, and then again
                }
                reads.join(); // the plain connection has ended
            } finally {
                done = true;
                link.close();
                sender.join();
            }
        }
    }

    private static boolean getsAFrameOverTls(ServerSocket member, NodeTls others) throws IOException {
        try (Socket better = member.accept()) {
            var secure = others.accept(better, better.getInputStream(), 2_000);
            DataInputStream in = greeted(new KeepAlive(secure.input(), secure.output()));
            return new String(FramesTest.read(in)).equals("frame") && secure.isOf("node01");
        } catch (SocketException | EOFException gaveUp) {
            return false;
        }
    }

    /** Members may have moved, and now another one has this address. */
    @Test
    void whatIsForOneMemberIsNotSentToAnother() throws Exception {
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
                NodeTls own = certificates("node01");
                NodeTls others = certificates("node02")) {
            var address = new HostPort("localhost", member.getLocalPort());
            PeerLink link = new PeerLink(address, 1, PeerConnections::connect, own, false, idle -> {});
            link.send("for node03".getBytes(), "node03");
            link.send("for node02".getBytes(), "node02");
            link.send("for anybody".getBytes(), null);
            link.send("for node03 again".getBytes(), "node03");
            link.start(Thread::start);
            try (Socket socket = member.accept()) {
                var secure = others.accept(socket, socket.getInputStream(), 2_000);
                DataInputStream in = greeted(new KeepAlive(secure.input(), secure.output()));
                assertThat(new String(FramesTest.read(in))).isEqualTo("for node02");
                assertThat(new String(FramesTest.read(in))).isEqualTo("for anybody");
                await().until(() -> String.valueOf(link.trouble())
                        .equals("the certificate there is not that of node03: urn:raftqueue:shop:node02"));
            } finally {
                link.close();
            }
        }
    }

    /** The sockets' buffers are smaller than a record, so that writes end anywhere in records and frames. */
    @Test
    void framesArriveWholeAndInOrderThroughFullBuffers() throws Exception {
        Random random = new Random(1);
        List<byte[]> frames = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            frames.add(new byte[1 + random.nextInt(5_000) + (i % 50 == 40 ? 300_000 : 0)]);
            random.nextBytes(frames.get(i));
        }
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
                NodeTls own = certificates("node01");
                NodeTls others = certificates("node02")) {
            member.setReceiveBufferSize(4_096);
            var address = new HostPort("localhost", member.getLocalPort());
            PeerLink link = new PeerLink(address, 1, LinkOverTlsTest::narrow, own, true, idle -> {});
            link.start(Thread::start);
            link.send("first".getBytes());
            try (Socket socket = member.accept()) {
                var secure = others.accept(socket, socket.getInputStream(), 2_000);
                DataInputStream in = greeted(new KeepAlive(secure.input(), secure.output()));
                assertThat(FramesTest.read(in)).isEqualTo("first".getBytes());
                for (int from = 0; from < frames.size(); from += 50) {
                    List<byte[]> unread = frames.subList(from, from + 50);
                    unread.forEach(link::send);
                    for (byte[] frame : unread) {
                        assertThat(FramesTest.read(in)).isEqualTo(frame);
                    }
                }
            } finally {
                link.close();
            }
        }
    }

    private static SocketChannel narrow(InetSocketAddress to, int timeoutMillis) throws IOException {
        return PeerConnections.connect(to, timeoutMillis).setOption(StandardSocketOptions.SO_SNDBUF, 4_096);
    }

    /** Such a connection gets no pulses, so it is made anew every few seconds. */
    @Test
    void aNewConnectionToTheWrongMemberIsNoEndOfTheTrouble() throws Exception {
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
                NodeTls own = certificates("node01");
                NodeTls others = certificates("node02")) {
            var address = new HostPort("localhost", member.getLocalPort());
            PeerLink link = new PeerLink(address, 1, PeerConnections::connect, own, false, idle -> {});
            link.start(Thread::start);
            link.send("for node03".getBytes(), "node03");
            var often = await().pollInterval(Duration.ofMillis(5));
            try {
                try (Socket first = member.accept()) {
                    var secure = others.accept(first, first.getInputStream(), 2_000);
                    greeted(new KeepAlive(secure.input(), secure.output()));
                    often.until(() -> link.trouble() != null);
                }
                often.until(() -> !link.connected());
                link.send("for node03".getBytes(), "node03");
                try (Socket second = member.accept()) {
                    var secure = others.accept(second, second.getInputStream(), 2_000);
                    greeted(new KeepAlive(secure.input(), secure.output()));
                    often.during(Duration.ofMillis(200))
                            .failFast(() -> link.trouble() == null)
                            .until(link::connected);
                }
            } finally {
                link.close();
            }
        }
    }

    private static DataInputStream greeted(KeepAlive pulses) throws IOException {
        DataInputStream in = new DataInputStream(pulses);
        Frames.readGreeting(in);
        return in;
    }

    private static void drain(DataInputStream in) {
        try {
            while (true) {
                FramesTest.read(in);
            }
        } catch (IOException end) {
            // as expected
        }
    }
}
