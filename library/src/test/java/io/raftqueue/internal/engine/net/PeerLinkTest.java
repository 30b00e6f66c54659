package io.raftqueue.internal.engine.net;

import static io.raftqueue.internal.engine.net.FramesTest.afterGreeting;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.model.command.CommandCodec;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The outbound link to a member that is healthy, freezes, dies or moves. */
class PeerLinkTest {
    private final List<InetSocketAddress> dialled = new CopyOnWriteArrayList<>();

    /** Stands still unless a test advances it, so that a pause of the test does not look like a frozen member. */
    private final AtomicLong clock = new AtomicLong();

    private ServerSocket member;
    private PeerLink link;

    @BeforeEach
    void open() throws IOException {
        member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        link = startLink(member, this::connect);
    }

    @AfterEach
    void close() throws Exception {
        link.close();
        link.awaitClosed(5_000);
        member.close();
    }

    private PeerLink startLink(ServerSocket to, PeerLink.SocketFactory connector) {
        var address = new HostPort("localhost", to.getLocalPort());
        var started = new PeerLink(Transport.DIRECT, address, 1, connector, null, false, closed -> {}, clock::get);
        started.start(Thread::start);
        return started;
    }

    private void assertNextConnectionBeginsWith(String text) throws IOException {
        try (Socket socket = member.accept()) {
            assertThat(FramesTest.readText(afterGreeting(socket.getInputStream())))
                    .isEqualTo(text);
        }
    }

    private SocketChannel connect(InetSocketAddress to, int timeoutMillis) throws IOException {
        dialled.add(to);
        return SocketChannel.open(to);
    }

    /** "localhost" often has an IPv4 and an IPv6 address, and a host in two networks has two as well. */
    @Test
    void eachAddressOfAHostIsTried() throws Exception {
        assumeTrue(InetAddress.getAllByName("localhost").length > 1, "localhost has one address");
        InetAddress second = InetAddress.getAllByName("localhost")[1];
        try (var there = new ServerSocket(0, 8, second)) {
            PeerLink other = startLink(there, this::connect);
            there.setSoTimeout(30_000);
            send(other, new byte[] {1});
            there.accept().close();
            other.close();
        }
    }

    @Test
    void framesArriveInOrder() throws IOException {
        for (int i = 0; i < 1_000; i++) {
            assertThat(send(link, ("m" + i + " ".repeat(i)).getBytes(UTF_8))).isTrue();
        }
        send(link, new byte[2 << 20]);
        try (Socket socket = member.accept()) {
            DataInputStream in = afterGreeting(socket.getInputStream());
            for (int i = 0; i < 1_000; i++) {
                assertThat(FramesTest.readText(in)).isEqualTo("m" + i + " ".repeat(i));
            }
            assertThat(FramesTest.read(in)).hasSize(2 << 20);
        }
    }

    private Socket frozen() throws IOException {
        send(link, new byte[1]);
        return member.accept();
    }

    /** The OS accepts connections for a suspended process. */
    @Test
    void frozenMemberIsReportedAsSuspended() throws IOException {
        try (Socket frozen = frozen()) {
            await().until(link::connected);
            clock.addAndGet(Duration.ofSeconds(4).toNanos());
            await().until(() -> link.connectionProblem() != null);
            assertThat(link.connectionProblem()).contains("suspended").doesNotContain("closes", "certificate");
            assertThat(frozen.isClosed()).isFalse();
        }
    }

    @Test
    void closedConnectionsSuggestMissingCertificate() throws IOException {
        frozen().close();
        await().until(() -> String.valueOf(link.connectionProblem()).contains("it may require a certificate"));
    }

    @Test
    void aMemberThatNeverReadsCostsNeitherTimeNorMemory() throws IOException {
        try (Socket frozen = frozen()) {
            byte[] message = new byte[100_000];
            long startedAt = System.nanoTime();
            long kept = 0;
            for (int i = 0; i < 2_000; i++) {
                kept += send(link, message) ? message.length : 0;
            }
            assertThat(Duration.ofNanos(System.nanoTime() - startedAt)).isLessThan(Duration.ofSeconds(20));
            assertThat(kept).as("bytes queued or in the sockets' buffers").isLessThan(2 * PeerLink.MAX_QUEUED);
            assertThat(frozen.isConnected()).isTrue();
        }
    }

    @Test
    void reconnectResolvesHostAgainAndDeliversNextFrame() throws IOException {
        send(link, "first".getBytes(UTF_8));
        assertNextConnectionBeginsWith("first");
        await().until(() -> !link.connected());
        send(link, "again".getBytes(UTF_8));
        assertNextConnectionBeginsWith("again");
        assertThat(dialled.get(0)).isEqualTo(dialled.get(1)).isNotSameAs(dialled.get(1));
    }

    /** As after a long partition: TCP holds the bytes, and would retransmit only in a minute. */
    @Test
    void unreadConnectionIsReopened() throws Exception {
        try (Socket stale = frozen()) {
            await().until(link::connected);
            clock.addAndGet(Duration.ofSeconds(4).toNanos());
            await().until(() -> {
                send(link, new byte[10]);
                return dialled.size() == 2;
            });
            try (Socket fresh = member.accept()) {
                assertThat(FramesTest.read(afterGreeting(fresh.getInputStream())))
                        .hasSize(10);
                assertThat(stale.isClosed()).isFalse();
            }
        }
    }

    /** Keepalives for earlier data must not mask that the pending write gets none. */
    @Test
    void unreadConnectionIsReopenedUnderLoad() throws Exception {
        CountDownLatch again = new CountDownLatch(1);
        Thread sends = new Thread(() -> {
            while (again.getCount() > 0) {
                send(link, new byte[1 << 20]);
            }
        });
        sends.start();
        try (Socket stale = member.accept()) {
            DataInputStream in =
                    afterGreeting(new KeepAlive(Transport.DIRECT, stale.getInputStream(), stale.getOutputStream()));
            long until = System.nanoTime() + Duration.ofSeconds(1).toNanos();
            while (System.nanoTime() - until < 0) {
                FramesTest.read(in);
            }
            await().pollInterval(Duration.ofMillis(10)).until(() -> {
                if (link.connected() && dialled.size() == 1) {
                    clock.addAndGet(Duration.ofMillis(100).toNanos());
                }
                return dialled.size() == 2;
            });
            try (Socket fresh = member.accept()) {
                assertThat(FramesTest.read(afterGreeting(fresh.getInputStream())))
                        .hasSize(1 << 20);
                assertThat(stale.isClosed()).isFalse();
            }
        } finally {
            again.countDown();
            sends.join();
        }
    }

    /** Starting a thread may fail temporarily. */
    @Test
    void connectIsRetriedAfterThreadExhaustion() throws Exception {
        AtomicInteger dials = new AtomicInteger();
        PeerLink starved = startLink(member, (to, timeoutMillis) -> {
            if (dials.getAndIncrement() == 0) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return SocketChannel.open(to);
        });
        try {
            send(starved, "lost".getBytes(UTF_8));
            await().until(() -> dials.get() == 1);
            await().until(() -> {
                send(starved, "arrives".getBytes(UTF_8));
                return starved.connected();
            });
            assertNextConnectionBeginsWith("arrives");
        } finally {
            starved.close();
            starved.awaitClosed(5_000);
        }
    }

    /** The first release sends a zero. */
    @Test
    void keepAliveReportsFormatLevel() throws IOException {
        assertThat(link.formatLevel()).as("before the first keepalive").isZero();
        for (int[] sentAndExpected :
                new int[][] {{CommandCodec.LEVEL, CommandCodec.LEVEL}, {0, CommandCodec.LEVEL_1}}) {
            send(link, "who are you".getBytes(UTF_8));
            try (Socket socket = member.accept()) {
                socket.getOutputStream().write(sentAndExpected[0]);
                await().until(() -> link.formatLevel() == sentAndExpected[1]);
            }
            await().until(() -> !link.connected());
        }
    }

    @Test
    @Tag("slow")
    void healthyConnectionStaysOpen() throws Exception {
        send(link, new byte[10]);
        try (Socket socket = member.accept()) {
            DataInputStream in =
                    afterGreeting(new KeepAlive(Transport.DIRECT, socket.getInputStream(), socket.getOutputStream()));
            Random random = new Random(3);
            while (clock.get() < Duration.ofSeconds(5).toNanos()) {
                assertThat(FramesTest.read(in)).hasSize(10);
                long pause = random.nextInt(1_000) * 1_000_000L;
                LockSupport.parkNanos(pause); // the member sends its keepalives by the real clock
                clock.addAndGet(pause);
                send(link, new byte[10]);
            }
            assertThat(dialled).hasSize(1);
        }
    }

    private static boolean send(PeerLink over, byte[] payload) {
        return over.send(ByteParts.of(payload), null);
    }
}
