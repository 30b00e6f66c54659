package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.consensus.Envelope;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerLinks;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.replica.BatchProcessor;
import io.raftqueue.internal.engine.replica.ClockSample;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.engine.replica.IsolatedCore;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how messages are sent, and when a peer counts as lost, which triggers an immediate election if it is the leader. */
class ReplicaNetworkTest implements BatchProcessor {
    private static final long PROCESS = 77;

    private final ReplicaFacade core = new ReplicaFacade(new IsolatedCore().environment(new Begin.Join("app1:3001")));
    private final RaftThread raft = new RaftThread(Clock.SYSTEM, MemoryLimits.ofThisProcess(), failure -> {});

    /** This happens when a plaintext connection is replaced by a TLS connection. */
    @Test
    void leaderIsNotLostWhileGreetedConnectionRemains() {
        var network = new ReplicaNetwork(
                raft, Transport.DIRECT, PeerEndpoint.of(new HostPort("localhost", 3001), null, null));
        var plain = new HostPort("app1", 40_001);
        var secure = new HostPort("app1", 40_002);
        network.deliverTo(core.inbox());
        raft.start(DaemonThreads.named("raftqueue-raft-node02"), this);
        try {
            network.onGreeting(plain, PROCESS);
            network.onFrame(plain, ByteBuffer.wrap(firstEntries()), false);
            network.onGreeting(secure, PROCESS);

            network.onClosed(plain);
            assertThat(leader()).isEqualTo(IsolatedCore.LEADER);

            network.onClosed(secure);
            assertThat(leader()).isNull();
        } finally {
            raft.stop();
        }
    }

    /** A heartbeat must not wait behind entries, nor a vote overtake what precedes it, nor a non-member displace a member. */
    @Test
    void eachKindOfMessageTakesItsOwnPath() {
        var network = new ReplicaNetwork(
                raft, Transport.DIRECT, PeerEndpoint.of(new HostPort("localhost", 3001), null, null));
        List<String> paths = new ArrayList<>();
        network.deliverTo(core.inbox());
        network.sendThrough((PeerLinks) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PeerLinks.class}, (links, method, arguments) -> {
                    boolean bulk = arguments != null && Arrays.asList(arguments).contains(true);
                    paths.add(method.getName() + (bulk ? " bulk" : ""));
                    return method.getReturnType() == boolean.class ? true : null;
                }));
        start();
        core.inbox().receive(PeerCodec.decode(ByteBuffer.wrap(firstEntries())));
        core.processor().endOfBatch();
        BiConsumer<UUID, PeerMessage> send = (to, message) -> network.send(
                "app1:3001",
                new PeerMessage.Envelope(IsolatedCore.CLUSTER, IsolatedCore.SELF, "node02", "app2:3001", to, message));

        send.accept(IsolatedCore.LEADER, new PeerMessage.Hello("app1:3001"));
        send.accept(IsolatedCore.LEADER, new PeerMessage.Forward(1, 1, new byte[1]));
        send.accept(IsolatedCore.LEADER, new PeerMessage.Presence(false));
        send.accept(IsolatedCore.LEADER, new PeerMessage.WallClockTime(1));
        send.accept(new UUID(9, 9), new PeerMessage.Hello("app1:3001"));

        assertThat(paths).containsExactly("send", "send bulk", "sendPresence", "sendInOrder", "sendToNonMember");
        assertThat(List.of(network.usesOtherTransport("app1:3001"), network.pollClaim()))
                .containsOnly(true);
        assertThat(paths).endsWith("usesOtherTransport", "pollClaim");
    }

    /** Opens no socket. */
    @ParameterizedTest
    @CsvSource({"127.0.0.1:3001, 0", "0.0.0.0:3001, 1", ":3001, 1"})
    void plaintextPortIsAWarningUnlessItIsOnLoopback(String bind, int warnings) {
        try (var lines = new LoggedLines(PeerEndpoint.class)) {
            PeerEndpoint.of(new HostPort("localhost", 3001), bind, null).warnIfExposed();
            assertThat(lines.messages()).hasSize(warnings);
        }
    }

    private static byte[] firstEntries() {
        var entries =
                new AppendRequest(1, 0, 0, 2, 0, List.of(IsolatedCore.configuration(1, false), IsolatedCore.voters(2)));
        var message = new PeerMessage.Consensus(
                new Envelope(IsolatedCore.CLUSTER, IsolatedCore.LEADER, IsolatedCore.SELF, entries));
        return PeerCodec.encode(new PeerMessage.Envelope(
                IsolatedCore.CLUSTER, IsolatedCore.LEADER, "node01", "app1:3001", IsolatedCore.SELF, message));
    }

    private UUID leader() {
        return CompletableFuture.supplyAsync(() -> CoreProbe.leader(core), task -> raft.execute(task, task))
                .join();
    }

    @Override
    public void start() {
        core.processor().start();
    }

    @Override
    public ClockSample sampleClocks() {
        return core.processor().sampleClocks();
    }

    @Override
    public void tick() {}

    @Override
    public void endOfBatch() {}

    @Override
    public long idleNanos() {
        return Long.MAX_VALUE;
    }
}
