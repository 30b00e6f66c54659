package io.raftqueue.internal.engine.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Threads;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Peer connections under stress: thread exhaustion, a blocked reader, many non-members, and self-connections. */
class PeerConnectionsTest {
    /** An address at which nothing listens. */
    private static final String NOBODY = "localhost:" + FreePorts.one();

    private static final long MEMBER = 77;

    /** Linux assigns the even ports from 32768 to 60999 to outbound connections in sequence, so each comes up once. */
    private static final int DIALS = 15_000;

    private final Map<HostPort, Long> processIds = new ConcurrentHashMap<>();
    private final AtomicInteger received = new AtomicInteger();
    private final List<Long> greeted = new CopyOnWriteArrayList<>();
    private final List<Long> closed = new CopyOnWriteArrayList<>();
    private volatile int lastFrameBytes;
    private final AtomicInteger failedThreadStarts = new AtomicInteger();
    private volatile CompletableFuture<Void> disk = CompletableFuture.completedFuture(null);
    private final AtomicInteger threadStartsToFail = new AtomicInteger();

    @AutoClose
    private PeerConnections connections;

    private PeerPort.Listener listener;
    private int port;
    private final List<Socket> dialled = new ArrayList<>();

    @BeforeEach
    void open() throws Exception {
        listener = new PeerPort.Listener() {
            @Override
            public void onGreeting(HostPort source, long start) {
                greeted.add(start);
                processIds.put(source, start);
            }

            @Override
            public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
                lastFrameBytes = frame.remaining();
                received.incrementAndGet();
                if (frame.remaining() > 1) {
                    disk.join();
                }
            }

            @Override
            public boolean isMember(HostPort source) {
                return processIds.getOrDefault(source, 0L) == MEMBER;
            }

            @Override
            public void onClosed(HostPort source) {
                closed.add(processIds.getOrDefault(source, 0L));
            }
        };
        port = FreePorts.one();
        connections = new PeerConnections(
                Transport.DIRECT, new HostPort("localhost", port), false, 1, null, listener, this::start);
        connections.listen();
        connections.open();
    }

    @AfterEach
    void closeSockets() throws IOException {
        for (Socket socket : dialled) {
            socket.close();
        }
    }

    private void start(Thread thread) {
        if (threadStartsToFail.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            failedThreadStarts.incrementAndGet();
            throw new OutOfMemoryError("unable to create native thread");
        }
        thread.start();
    }

    private Socket dial(long start) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        dialled.add(socket);
        socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, start));
        return socket;
    }

    @Test
    void reconnectSucceedsOnceThreadsAreAvailable() throws IOException {
        threadStartsToFail.set(1);
        Socket refused = dial(1);
        await().until(() -> failedThreadStarts.get() == 1);
        Socket accepted = dial(2);
        await().until(() -> greeted.equals(List.of(2L)));
        assertThat(accepted.isConnected()).isTrue();
        refused.setSoTimeout(60_000);
        assertThat(ended(refused)).isTrue();
    }

    @Test
    void connectionIdleForAMinuteIsClosed() throws IOException {
        int other = FreePorts.one();
        var peers = new PeerPort(
                Transport.DIRECT, new InetSocketAddress("localhost", other), null, listener, Thread::start);
        peers.open();
        try (var silent = new Socket("localhost", other)) {
            long before = System.nanoTime();
            silent.getOutputStream().write(Frames.greeting(Transport.DIRECT, MEMBER));
            await().until(() -> greeted.contains(MEMBER));
            peers.closeIdle(before + TimeUnit.SECONDS.toNanos(59));
            silent.getOutputStream().write(frame(1));
            await().until(() -> received.get() == 1);

            peers.closeIdle(System.nanoTime() + TimeUnit.SECONDS.toNanos(61));

            assertThat(silent.getInputStream().readAllBytes())
                    .as("only keepalives")
                    .containsOnly(CommandCodec.LEVEL);
        } finally {
            peers.close();
        }
    }

    /**
     * Without keepalives, the sender would consider the connection dead after three seconds, and lose the data in it. A
     * reader blocks when it runs a batch inline, and when the Raft thread applies backpressure.
     */
    @Test
    @SuppressWarnings("ReferenceEquality")
    void keepAlivesContinueWhileReaderIsBlocked() throws IOException {
        disk = new CompletableFuture<>();
        try (Socket small = dial(MEMBER);
                Socket large = dial(MEMBER)) {
            for (Socket member : List.of(small, large)) {
                member.setSoTimeout(10_000);
                assertThat(member.getInputStream().read()).isEqualTo(CommandCodec.LEVEL);
                member.getOutputStream().write(frame(1));
                member.getOutputStream().write(frame(member == small ? 2 : FrameMemory.MAX_UNCOUNTED_BYTES + 1));
            }

            assertThat(small.getInputStream().read()).isEqualTo(CommandCodec.LEVEL);
            assertThat(large.getInputStream().read()).isEqualTo(CommandCodec.LEVEL);
        } finally {
            disk.complete(null);
        }
    }

    @Test
    void closedPortCanBeReboundImmediately() throws IOException {
        var at = new InetSocketAddress("localhost", FreePorts.one());
        for (int i = 0; i < 100; i++) {
            var peers = new PeerPort(Transport.DIRECT, at, null, listener, Thread::start);
            peers.open();
            try (var member = new Socket(at.getAddress(), at.getPort())) {
                member.getOutputStream().write(Frames.greeting(Transport.DIRECT, MEMBER));
                assertThat(member.getInputStream().read()).isEqualTo(CommandCodec.LEVEL);
            } finally {
                peers.close();
            }
        }
    }

    private static boolean ended(Socket socket) throws IOException {
        try {
            return socket.getInputStream().read() < 0;
        } catch (java.net.SocketException reset) {
            return true;
        }
    }

    @Test
    void failedThreadStartDropsOnlyThatFrame() throws IOException {
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            String to = "localhost:" + member.getLocalPort();
            threadStartsToFail.set(1);
            connections.send(to, null, text("lost"), false);
            connections.send(to, null, text("sent"), false);
            try (Socket socket = member.accept()) {
                DataInputStream in = FramesTest.afterGreeting(socket.getInputStream());
                assertThat(FramesTest.readText(in)).isEqualTo("sent");
            }
        }
    }

    /** Heartbeats are sent many times a second, and connections arrive all the time. */
    @Test
    void threadExhaustionDoesNotFloodLog() throws IOException {
        threadStartsToFail.set(Integer.MAX_VALUE);
        try (var sending = new LoggedLines(PeerConnections.class);
                var accepting = new LoggedLines(PeerPort.class)) {
            for (int i = 0; i < 100; i++) {
                connections.send(NOBODY, null, text("lost"), false);
            }
            failedThreadStarts.set(0);
            for (int i = 1; i <= 3; i++) {
                int refused = i;
                dial(i).close();
                await().until(() -> failedThreadStarts.get() == refused);
            }
            assertThat(sending.drain()).singleElement().asString().contains("nothing can be sent to " + NOBODY);
            assertThat(accepting.drain()).singleElement().asString().contains("cannot accept a connection");
        }
    }

    /** Otherwise the first message after an idle minute would wait for a reconnect. */
    @Test
    void presenceKeepsBulkConnectionOpen() throws IOException {
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            member.setSoTimeout(60_000);
            String to = "localhost:" + member.getLocalPort();
            connections.send(to, null, text("data"), true);
            try (Socket data = member.accept()) {
                DataInputStream dataIn = FramesTest.afterGreeting(data.getInputStream());
                assertThat(FramesTest.readText(dataIn)).isEqualTo("data");
                connections.sendPresence(to, null, text("up"));
                try (Socket other = member.accept()) {
                    DataInputStream otherIn = FramesTest.afterGreeting(other.getInputStream());
                    assertThat(FramesTest.readText(otherIn)).isEqualTo("up");
                    assertThat(FramesTest.readText(dataIn)).isEqualTo("up");
                }
            }
        }
    }

    /** Non-members can request responses to any number of addresses. */
    @Test
    void responsesToNonMembersLeaveLinksForMembers() throws IOException {
        for (int port : FreePorts.of(2 * PeerConnections.MAX_LINKS)) {
            connections.sendToNonMember("localhost:" + port, text("answer"));
        }
        try (ServerSocket member = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            member.setSoTimeout(60_000);
            connections.send("localhost:" + member.getLocalPort(), null, text("sent"), false);
            try (Socket socket = member.accept()) {
                assertThat(socket.isConnected()).isTrue();
            }
        }
    }

    /** A Hello is responded to at whatever address it gives. */
    @Test
    void bogusAddressesDoNotBlockResponses() throws IOException {
        for (int port : FreePorts.of(2 * PeerConnections.MAX_LINKS)) {
            connections.sendToNonMember("localhost:" + port, text("answer"));
        }
        try (ServerSocket newcomer = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            String to = "localhost:" + newcomer.getLocalPort();
            newcomer.setSoTimeout(100);
            await().ignoreExceptions().until(() -> {
                connections.sendToNonMember(to, text("answer"));
                newcomer.accept().close();
                return true;
            });
        }
    }

    private static ByteParts text(String payload) {
        return ByteParts.of(payload.getBytes(UTF_8));
    }

    private static byte[] frame(int length) {
        return FramesTest.frame(new byte[length]);
    }

    /** Non-members can greet, send and reconnect as often as they like. */
    @Test
    void activeNonMembersDoNotEvictMembers() throws IOException {
        Socket member = dial(MEMBER);
        member.getOutputStream().write(frame(1));
        await().until(() -> received.get() == 1);
        for (int i = 1; i <= 4 * PeerPort.MAX_INBOUND; i++) {
            Socket nonMember = dial(i);
            nonMember.getOutputStream().write(frame(1));
            int expected = i + 1;
            await().pollInterval(Duration.ofMillis(1)).until(() -> received.get() == expected);
        }
        member.getOutputStream().write(frame(2));
        await().until(() -> received.get() == 4 * PeerPort.MAX_INBOUND + 2);
    }

    @Test
    void onlyMembersMaySendLargeFrames() throws IOException {
        int large = 2 * FrameMemory.MAX_NON_MEMBER_FRAME_BYTES;
        Socket member = dial(MEMBER);
        Socket nonMember = dial(1);
        member.getOutputStream().write(frame(large));
        await().until(() -> received.get() == 1);
        nonMember.getOutputStream().write(frame(large), 0, large / 2);
        nonMember.setSoTimeout(60_000);
        assertThat(closesAfterKeepAlives(nonMember)).isTrue();
        assertThat(received).hasValue(1);
    }

    /** A member's bulk connection begins with a large frame, and on a small heap only one fits the non-members' budget. */
    @Test
    void aMembersFirstFrameDoesNotNeedTheBudgetOfNonMembers() throws IOException {
        int large = FrameMemory.MAX_NON_MEMBER_FRAME_BYTES;
        long fitting = MemoryLimits.ofThisProcess().inboundFramesOfNonMembers() / large;
        for (int i = 0; i <= fitting; i++) {
            new DataOutputStream(dial(1).getOutputStream()).writeInt(large);
        }
        await().until(() -> closed.contains(1L));
        dial(MEMBER).getOutputStream().write(frame(large));
        await().failFast(() -> closed.contains(MEMBER)).until(() -> lastFrameBytes == large);
    }

    private static boolean closesAfterKeepAlives(Socket socket) throws IOException {
        try {
            return socket.getInputStream().readAllBytes().length < 100;
        } catch (java.net.SocketException reset) {
            return true;
        }
    }

    /**
     * A connect to a local port without a listener occasionally gets that same port as its source, and TCP connects the
     * socket to itself (RFC 9293, 3.5, simultaneous open). Such a connection must be closed, or a node that is starting
     * there could not listen.
     */
    @Test
    void selfConnectionIsRejected() throws IOException {
        var unusedAddress = new InetSocketAddress(InetAddress.getLoopbackAddress(), freeEvenPort());
        int connected = 0;
        for (int i = 0; i < DIALS; i++) {
            try (SocketChannel itself = PeerConnections.connect(unusedAddress, 1_000)) {
                connected++;
            } catch (IOException refused) {
                // expected
            }
        }
        assertThat(connected).isZero();
    }

    private static int freeEvenPort() {
        for (int port = 40_000; ; port += 2) {
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException inUse) {
                assertThat(port).isLessThan(60_000);
            }
        }
    }

    private static InboundConnection connection(boolean greeted, boolean receivedFrame, long lastFrameAt) {
        var connection = new InboundConnection(new Socket(), 0);
        connection.greeted = greeted;
        connection.receivedFrame = receivedFrame;
        connection.lastFrameAt = lastFrameAt;
        return connection;
    }

    /** The eviction order when the Raft port has too many connections. */
    @Test
    void evictsNonMembersBeforeMembersAndLongestIdleFirst() {
        long now = System.nanoTime();
        long second = 1_000_000_000;
        InboundConnection member = connection(true, true, now - 9 * second);
        member.member = true;
        InboundConnection silentMember = connection(true, true, now - 10 * second);
        silentMember.member = true;
        InboundConnection chatty = connection(true, true, now);
        InboundConnection onlyGreeted = connection(true, false, now - second);
        InboundConnection mute = connection(false, false, now - 2 * second);
        InboundConnection olderMute = connection(false, false, now - 3 * second);
        InboundConnection justAccepted = connection(false, false, now);
        List<InboundConnection> all = List.of(member, justAccepted, mute, chatty, silentMember, onlyGreeted, olderMute);
        assertThat(InboundConnection.selectForEviction(0, all))
                .containsExactly(olderMute, mute, onlyGreeted, chatty, justAccepted, silentMember, member);
        assertThat(InboundConnection.selectForEviction(5, all)).containsExactly(olderMute, mute);
        assertThat(InboundConnection.selectForEviction(7, all)).isEmpty();
        assertThat(InboundConnection.selectForEviction(64, all)).isEmpty();
    }

    /** Otherwise the accept thread would die, and no more connections would be accepted. */
    @Test
    void evictionToleratesConcurrentUpdates() throws Exception {
        List<InboundConnection> all = new ArrayList<>();
        for (int i = 0; i < 65; i++) {
            all.add(connection(true, true, System.nanoTime()));
        }
        var done = new AtomicBoolean();
        var mutating = Threads.runOnNewThread(() -> {
            var random = new SplittableRandom(7);
            while (!done.get()) {
                InboundConnection mutated = all.get(random.nextInt(all.size()));
                mutated.greeted = random.nextBoolean();
                mutated.receivedFrame = random.nextBoolean();
                mutated.lastFrameAt = System.nanoTime() - random.nextInt(1_000_000);
            }
            return null;
        });
        try {
            for (int i = 0; i < 20_000; i++) {
                assertThat(InboundConnection.selectForEviction(63, all))
                        .hasSize(2)
                        .doesNotHaveDuplicates();
            }
        } finally {
            done.set(true);
        }
        mutating.get(60, TimeUnit.SECONDS);
    }

    /** Fails once the format level is too high to be told from the first byte of another protocol. */
    @Test
    void theOtherTransportIsRecognizedAtTheCurrentFormatLevel() {
        assertThatThrownBy(() -> KeepAlive.checkTransport(Transport.JGROUPS, (byte) CommandCodec.LEVEL))
                .isInstanceOf(OtherTransportException.class);
    }
}
