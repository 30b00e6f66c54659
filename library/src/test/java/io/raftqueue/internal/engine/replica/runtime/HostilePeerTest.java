package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Transport;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.Frames;
import io.raftqueue.internal.engine.net.FramesTest;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Consensus;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerMessage.InitialConfiguration;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes a cluster as a malicious peer that speaks the protocol and knows every discoverable name and ID. */
class HostilePeerTest {
    /** An address at which nothing listens. */
    private static final String NOBODY = "localhost:" + FreePorts.one();

    private static final int MESSAGES = Integer.getInteger("hostile.messages", 20_000);

    @TempDir
    Path directory;

    private final Random random = new Random(Long.getLong("hostile.seed", 7));
    private final List<UUID> members = new ArrayList<>();
    private UUID cluster;
    private long term;

    private long number() {
        return switch (random.nextInt(8)) {
            case 0 -> -1;
            case 1 -> 0;
            case 2 -> 1;
            case 3 -> Long.MAX_VALUE;
            case 4 -> Long.MIN_VALUE;
            case 5 -> term + 1;
            case 6 -> random.nextLong();
            default -> term;
        };
    }

    private UUID randomIncarnation() {
        int i = random.nextInt(members.size() + 2);
        return i < members.size() ? members.get(i) : new UUID(4, i);
    }

    private RaftMessage raftMessage() {
        byte[] payload = random.nextBoolean()
                ? InternalEntryCodec.encode(new Configuration(
                        cluster, List.of(new Member("ghost", randomIncarnation(), NOBODY, "", random.nextBoolean()))))
                : new byte[random.nextInt(20)];
        long prev = number();
        Entry entry = new Entry(prev + 1, number(), random.nextBoolean(), number(), payload);
        return switch (random.nextInt(12)) {
            case 0 -> new RaftMessage.PreVoteRequest(number(), number(), number());
            case 1 -> new RaftMessage.PreVoteResponse(number(), number(), true);
            case 2 -> new RaftMessage.VoteRequest(number(), number(), number(), random.nextBoolean());
            case 3 -> new RaftMessage.VoteResponse(number(), true);
            case 4 -> new RaftMessage.AppendRequest(number(), prev, number(), number(), number(), List.of());
            case 5 -> new RaftMessage.AppendRequest(number(), prev, number(), number(), number(), List.of(entry));
            case 6 -> new RaftMessage.AppendResponse(number(), number(), number());
            case 7 -> new RaftMessage.AppendRejected(number(), number(), number(), number());
            case 8 -> new RaftMessage.Heartbeat(number(), number(), number(), number());
            case 9 -> new RaftMessage.HeartbeatResponse(number(), number(), number(), number());
            case 10 -> new RaftMessage.TimeoutNow(number());
            default -> new RaftMessage.ReadRequest(number(), number());
        };
    }

    private PeerMessage message(UUID from, UUID to) {
        return switch (random.nextInt(12)) {
            case 0 -> new Forward(number(), number(), new byte[random.nextInt(50)]);
            case 1 -> new ForwardRejected(number(), number());
            case 2 -> new SnapshotChunk(number(), number(), number(), number(), random.nextBoolean(), new byte[9]);
            case 3 -> new SnapshotProgress(number(), number(), random.nextBoolean());
            case 4 -> new Hello(NOBODY);
            case 5 -> new HelloResponse("ghost", NOBODY, "", cluster, true, "node01", NOBODY, NOBODY);
            case 6 -> new AdminResponse(number(), AdminResponse.Status.CONFLICT, "go away");
            case 7 -> new Presence(random.nextBoolean());
            case 8 ->
                new InitialConfiguration(InternalEntryCodec.encode(
                        new Configuration(cluster, List.of(new Member("ghost", from, NOBODY, "", true)))));
            default ->
                new Consensus(new io.raftqueue.internal.engine.consensus.Envelope(cluster, from, to, raftMessage()));
        };
    }

    @Test
    void hostileMessagesStopNoNodeAndDeposeNoLeader() throws IOException {
        try (var replicas = new ReplicasFixture(directory, 3)) {
            int leader = replicas.awaitLeader();
            for (int i = 1; i <= 3; i++) {
                members.add(
                        CoreProbe.environment(replicas.replica(i).core).self().incarnation());
                replicas.send(i, "before").join();
            }
            replicas.awaitContact();
            cluster = CoreProbe.membership(replicas.replica(leader).core)
                    .cluster()
                    .id();
            term = replicas.term(leader);
            for (int sent = 0; sent < MESSAGES; ) {
                int to = 1 + random.nextInt(3);
                try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), replicas.port(to))) {
                    OutputStream out = socket.getOutputStream();
                    out.write(Frames.greeting(Transport.DIRECT, random.nextLong()));
                    for (int i = 0; i < 100; i++, sent++) {
                        UUID from = randomIncarnation();
                        UUID target = members.get(to - 1);
                        out.write(FramesTest.frame(PeerCodec.encode(
                                new Envelope(cluster, from, "ghost", NOBODY, target, message(from, target)))));
                    }
                } catch (IOException rejected) {
                    // The node closed the connection after an invalid message.
                }
            }
            for (int i = 1; i <= 3; i++) {
                replicas.send(i, "after").join();
                assertThat(replicas.replica(i).status().failed()).isFalse();
                assertThat(replicas.term(i)).isEqualTo(term);
                assertThat(replicas.replica(i).status().members()).hasSize(3);
            }
            assertThat(replicas.depth(1)).isEqualTo(6);
        }
    }
}
