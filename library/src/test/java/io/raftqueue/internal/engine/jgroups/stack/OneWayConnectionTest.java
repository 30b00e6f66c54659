package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.node.ClusterFixture;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.TCP;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.DefaultSocketFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A view change can make JGroups' TCP drop a member's connection from its table, and leave it open. */
@Tag("slow")
class OneWayConnectionTest {
    private final List<JChannel> channels = new ArrayList<>();

    @TempDir
    Path directory;

    private ClusterFixture cluster;

    // Neither is the coordinator, which would remove the other from the view.
    private int lower;
    private int higher;

    @BeforeEach
    void createChannels() throws Exception {
        cluster = new ClusterFixture(directory, 3)
                .on(null)
                .with((node, builder) -> builder.jmx(false).timeout(Stacks.TIMEOUT));
        String tcp = Stacks.withOnTop(Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port)), "<FORK/>");
        for (int node = 1; node <= 3; node++) {
            channels.add(Stacks.channel(tcp, cluster.port(node)));
        }
        lower = cluster.port(2) < cluster.port(3) ? 2 : 3;
        higher = lower == 2 ? 3 : 2;
    }

    @AfterEach
    void close() {
        cluster.close();
        channels.forEach(JChannel::close);
    }

    @Test
    void runningNodesReconnect() throws Exception {
        startAll();

        dropTheConnectionOnOneSide();

        awaitContact();
        cluster.queue(higher).send("order");
        assertThat(cluster.queue(lower).take()).isEqualTo("order");
    }

    @Test
    void nodesRepairAConnectionThatASharedChannelLostBeforeTheyStarted() throws Exception {
        for (JChannel channel : channels) {
            channel.connect("application");
        }
        dropTheConnectionOnOneSide();

        for (int node = 1; node <= 3; node++) {
            start(node, new ForkChannel(channel(node), "queue", "queue"));
        }

        awaitContact();
    }

    /** Each later message to the member would wait for a connect timeout, and hold up those to other members. */
    @Test
    void theConnectionToAnUnreachableMemberIsKept() throws Exception {
        var partitioned = new AtomicBoolean();
        var timedOut = new AtomicBoolean();
        transport(higher).setSocketFactory(new DefaultSocketFactory() {
            @Override
            public Socket createSocket(String service) {
                return new Socket() {
                    @Override
                    public void connect(SocketAddress to, int timeout) throws IOException {
                        if (partitioned.get() && ((InetSocketAddress) to).getPort() == cluster.port(lower)) {
                            timedOut.set(true);
                            throw new SocketTimeoutException("partitioned");
                        }
                        super.connect(to, timeout);
                    }
                };
            }
        });
        var discard = new DISCARD();
        channel(higher).getProtocolStack().insertProtocol(discard, ProtocolStack.Position.ABOVE, TCP.class);
        startAll();

        partitioned.set(true);
        discard.addIgnoreMember(channel(lower).getAddress());

        await().atMost(Stacks.TIMEOUT).untilTrue(timedOut);
        await().during(Duration.ofSeconds(2))
                .atMost(Stacks.TIMEOUT)
                .until(() -> transport(higher).getOpenConnections() == 2);
    }

    /** An open socket also keeps its reader, which is not a daemon thread. */
    @Test
    void replacedConnectionsAreClosed() throws Exception {
        List<Socket> sockets = new CopyOnWriteArrayList<>();
        var probes = new AtomicInteger();
        var recording = new DefaultSocketFactory() {
            @Override
            public Socket createSocket(String service) {
                if (service.equals("raftqueue.probe")) {
                    probes.incrementAndGet();
                }
                var socket = new Socket();
                sockets.add(socket);
                return socket;
            }
        };
        for (int node = 1; node <= 3; node++) {
            transport(node).setSocketFactory(recording);
        }
        var discard = new DISCARD();
        channel(higher).getProtocolStack().insertProtocol(discard, ProtocolStack.Position.ABOVE, TCP.class);
        startAll();
        sockets.clear(); // JGroups itself may lose connections while the view forms

        discard.addIgnoreMember(channel(lower).getAddress());
        await().atMost(Stacks.TIMEOUT).until(() -> probes.get() >= 3);
        assertThat(channel(1).getView().size()).isEqualTo(3);
        close();

        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(sockets)
                        .filteredOn(Socket::isConnected)
                        .hasSizeGreaterThan(3)
                        .allMatch(Socket::isClosed));
    }

    private void startAll() {
        for (int node = 1; node <= 3; node++) {
            start(node, channel(node));
        }
        cluster.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        awaitContact();
    }

    private void start(int node, JChannel channel) {
        cluster.start(node, builder -> builder.members(cluster.members()).jgroupsChannel(channel));
    }

    /** Repeats until it takes effect, because a connection that both sides opened at once is still being replaced. */
    private void dropTheConnectionOnOneSide() {
        TCP coordinator = transport(1);
        FailureDetection detection = channel(higher).getProtocolStack().findProtocol(FailureDetection.class);
        await().atMost(Stacks.TIMEOUT)
                .until(() -> channels.stream().allMatch(each -> each.getView().size() == 3));
        await().atMost(Stacks.TIMEOUT).until(() -> {
            transport(lower).retainAll(List.of(coordinator.getPhysicalAddressFromCache(coordinator.getAddress())));
            return detection.getSuspectedMembers().contains(channel(lower).getName());
        });
    }

    private void awaitContact() {
        await().atMost(Stacks.TIMEOUT).untilAsserted(() -> {
            assertThat(problem(lower, higher)).isNull();
            assertThat(problem(higher, lower)).isNull();
        });
    }

    private JChannel channel(int node) {
        return channels.get(node - 1);
    }

    private TCP transport(int node) {
        return (TCP) channel(node).getProtocolStack().getTransport();
    }

    private @Nullable String problem(int from, int to) {
        ViewCarrier carrier =
                Stacks.channelOf(cluster.node(from)).getProtocolStack().findProtocol(ViewCarrier.class);
        return carrier.connectionProblem(cluster.raftAddress(to));
    }
}
