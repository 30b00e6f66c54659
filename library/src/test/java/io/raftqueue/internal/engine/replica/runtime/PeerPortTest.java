package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.net.FramesTest.frame;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Transport;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.Frames;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerConnections;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Peers that are not members cannot harm a node through its Raft port. */
class PeerPortTest extends ClusterTestBase<ReplicasFixture> {
    /** An address at which nothing listens. */
    private static final String NOBODY = "localhost:" + FreePorts.one();

    @AutoClose
    private final Resources sockets = new Resources();

    private Socket dial(int i) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), cluster.port(i));
    }

    private static boolean closedByPeer(Socket socket) {
        try {
            socket.setSoTimeout(10);
            return socket.getInputStream().read() < 0;
        } catch (java.net.SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    @Test
    @Tag("slow")
    void silentConnectionsDoNotKeepMembersOut() throws IOException {
        List<Socket> silent = new ArrayList<>();
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        int other = cluster.follower();
        for (int i = 0; i < 200; i++) {
            silent.add(sockets.add(dial(leader)));
        }
        cluster.kill(other);
        for (int i = 0; i < 200; i++) {
            silent.add(sockets.add(dial(leader)));
        }
        cluster.start(other);
        cluster.send(other, "in spite of them").join();
        assertThat(cluster.depth(other)).isEqualTo(1);
        await().until(() -> closedByPeer(silent.get(0)));
    }

    private void greet(int member, List<Socket> greeted) throws IOException {
        for (int i = 0; i < 3 * PeerPort.MAX_INBOUND; i++) {
            Socket socket = sockets.add(dial(member));
            greeted.add(socket);
            socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 1));
        }
    }

    @Test
    @Tag("slow")
    void greetedNonMemberConnectionsAreBounded() throws IOException {
        List<Socket> greeted = new ArrayList<>();
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        int other = cluster.follower();
        greet(leader, greeted);
        await().until(() -> greeted.stream().filter(s -> !closedByPeer(s)).count() < PeerPort.MAX_INBOUND);
        cluster.kill(other);
        greet(leader, greeted);
        cluster.start(other);
        cluster.send(other, "in spite of them").join();
        assertThat(cluster.depth(other)).isEqualTo(1);
    }

    @Test
    void invalidInputOnlyClosesItsConnection() throws IOException {
        cluster = new ReplicasFixture(directory, 1);
        Random random = new Random(7);
        byte[] noise = new byte[1 << 16];
        random.nextBytes(noise);
        byte[] oversized = ByteBuffer.allocate(8).putInt(Integer.MAX_VALUE).array();
        UUID nonMember = new UUID(1, 1);
        List<byte[]> hostile = List.of(
                "GET / HTTP/1.1\r\n\r\n".getBytes(UTF_8),
                noise,
                withGreeting(oversized),
                withGreeting(frame(noise)),
                withGreeting(frame(PeerCodec.encode(
                        new Envelope(null, nonMember, "x", "not an address", null, new Hello("a:1"))))),
                withGreeting(frame(PeerCodec.encode(new Envelope(
                        null, nonMember, "x", "a:1", null, new Admin(0, Admin.Kind.JOIN, "x", "", false, 1))))));
        for (byte[] bytes : hostile) {
            try (Socket socket = dial(1)) {
                socket.getOutputStream().write(bytes);
                await().until(() -> closedByPeer(socket));
            }
        }
        cluster.send(1, "harmed nobody").join();
        assertThat(cluster.replica(1).status().failed()).isFalse();
    }

    /** Responses quote these values and must still fit in a message. */
    @Test
    void oversizedNamesAndAddressesAreHarmless() throws IOException {
        String maxLengthName = "x".repeat(65_535);
        cluster = new ReplicasFixture(directory, 1);
        UUID self = CoreProbe.environment(cluster.replica(1).core).self().incarnation();
        UUID clusterId = CoreProbe.membership(cluster.replica(1).core).cluster().id();
        UUID nonMember = new UUID(3, 1);
        String address = "y".repeat(65_000) + ":1";
        List<Envelope> hostile = List.of(
                new Envelope(clusterId, nonMember, maxLengthName, NOBODY, self, new Presence(false)),
                new Envelope(null, self, maxLengthName, NOBODY, null, new Hello(NOBODY)),
                new Envelope(null, nonMember, "x", address, null, new Hello(address)),
                new Envelope(
                        null,
                        nonMember,
                        "x",
                        NOBODY,
                        null,
                        new Admin(1, Admin.Kind.REMOVE, maxLengthName, "", false, 5_000)),
                new Envelope(
                        null, nonMember, "x", NOBODY, null, new Admin(2, Admin.Kind.JOIN, "x", address, false, 1)));
        for (Envelope envelope : hostile) {
            try (Socket socket = dial(1)) {
                socket.getOutputStream().write(withGreeting(frame(PeerCodec.encode(envelope))));
                socket.getOutputStream().write(frame(PeerCodec.encode(envelope)));
                cluster.send(1, "harmed nobody").join();
            }
        }
        assertThat(cluster.depth(1)).isEqualTo(hostile.size());
    }

    /** Any peer can discover the members' identities and claim to be one of them. */
    @Test
    void nonMemberCannotChangeTerm() throws IOException {
        cluster = new ReplicasFixture(directory, 3);
        cluster.awaitContact();
        String replyAddress = ReplicasFixture.freeAddresses(1).get(0);
        long term = cluster.term(cluster.awaitLeader());
        UUID clusterId = CoreProbe.membership(cluster.replica(1).core).cluster().id();
        List<UUID> members = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            members.add(CoreProbe.environment(cluster.replica(i).core).self().incarnation());
        }
        for (int i = 1; i <= 3; i++) {
            UUID to = members.get(i - 1);
            for (UUID sender : List.of(new UUID(4, 1), members.get(i % 3))) {
                for (UUID from : List.of(sender, members.get((i + 1) % 3))) {
                    for (long claimed : new long[] {Long.MAX_VALUE, term + 1, term}) {
                        var heartbeat = new RaftMessage.Heartbeat(claimed, 1, 1, 0);
                        var inner = new io.raftqueue.internal.engine.consensus.Envelope(clusterId, from, to, heartbeat);
                        var message = new PeerMessage.Consensus(inner);
                        try (Socket socket = dial(i)) {
                            socket.getOutputStream()
                                    .write(withGreeting(frame(PeerCodec.encode(
                                            new Envelope(clusterId, sender, "node0" + i, replyAddress, to, message)))));
                        }
                    }
                }
            }
        }
        for (int i = 1; i <= 3; i++) {
            cluster.send(i, "goes on").join();
            assertThat(cluster.term(i)).isEqualTo(term);
        }
    }

    @Test
    void linksToNonMembersAreBounded() throws IOException {
        cluster = new ReplicasFixture(directory, 1);
        try (Socket socket = dial(1)) {
            socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 1));
            for (int port : FreePorts.of(4 * PeerConnections.MAX_LINKS)) {
                UUID nonMember = new UUID(2, port);
                socket.getOutputStream()
                        .write(frame(PeerCodec.encode(new Envelope(
                                null, nonMember, "x", "127.0.0.1:" + port, null, new Hello("localhost:" + port)))));
                socket.getOutputStream()
                        .write(frame(PeerCodec.encode(new Envelope(
                                new UUID(9, 9), nonMember, "x", "127.0.0.1:" + port, nonMember, new Presence(false)))));
            }
            cluster.send(1, "goes on").join();
            long links = Thread.getAllStackTraces().keySet().stream()
                    .filter(t ->
                            t.getName().startsWith("raftqueue-to-127.0.0.1:")) // excludes the threads of other tests
                    .count();
            assertThat(links).isLessThanOrEqualTo(PeerConnections.MAX_LINKS);
        }
    }

    private static byte[] withGreeting(byte[] bytes) {
        return ByteBuffer.allocate(Frames.greeting(Transport.DIRECT, 1).length + bytes.length)
                .put(Frames.greeting(Transport.DIRECT, 1))
                .put(bytes)
                .array();
    }

    /** A member's data directory is copied, and a node runs on each copy. */
    @Test
    @Tag("gate")
    void copyIsRejectedAndOriginalKeepsMembership() throws IOException {
        cluster = new ReplicasFixture(directory, 3);
        int copied = cluster.follower();
        String id = cluster.replica(copied).id();
        cluster.stop(copied);
        TestFiles.copy(directory.resolve(id), directory.resolve("copy"));
        cluster.start(copied);
        await().until(() -> cluster.replica(copied).status().ready());
        String address = address(copied, id);
        String free = ReplicasFixture.freeAddresses(1).get(0);
        try (var copy = ReplicasFixture.start("", directory.resolve("copy"), new Begin.Restart(), free, List.of())) {
            await().untilAsserted(() -> assertThat(copy.status().notReady())
                    .anySatisfy(reason -> assertThat(reason).contains("or a copy of it")));
            for (int i = 0; i < 10; i++) {
                cluster.send(copied, "m" + i).join();
            }
            assertThat(cluster.depth(copied)).isEqualTo(10);
            await().until(() -> cluster.replica(copied).status().lastLogIndex()
                    >= copy.status().lastLogIndex() + 10);
            assertThat(address(copied, id)).isEqualTo(address);
        }
    }

    private String address(int via, String id) {
        return cluster.replica(via).status().members().stream()
                .filter(m -> m.id().equals(id))
                .map(MemberStatus::raftAddress)
                .findFirst()
                .orElseThrow();
    }
}
