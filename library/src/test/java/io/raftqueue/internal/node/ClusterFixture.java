package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.Transport;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SetupTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * A cluster of real nodes in this JVM, with sockets on free loopback ports and data directories. Nodes are numbered
 * from 1 and named node01, node02 and so on.
 */
public class ClusterFixture implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final List<Integer> ports;
    private final Map<Integer, FaultProxy> links = new ConcurrentSkipListMap<>();
    private final Map<Integer, RaftNode> running = new ConcurrentSkipListMap<>();
    private BiConsumer<Integer, RaftNodeBuilder> options = (node, builder) -> {};

    private Transport transport = TestTransport.SELECTED == Transport.DIRECT ? null : TestTransport.SELECTED;

    /** Chooses the ports; starts nothing. */
    public ClusterFixture(Path directory, int nodes) {
        this.directory = directory;
        this.ports = FreePorts.of(nodes);
    }

    /** Starts a cluster with static membership and waits for a leader. */
    public static ClusterFixture started(Path directory, int nodes) {
        return new ClusterFixture(directory, nodes).startAll();
    }

    /** Sets options for the nodes that start from now on, by their number. */
    public final ClusterFixture with(BiConsumer<Integer, RaftNodeBuilder> more) {
        options = options.andThen(more);
        return this;
    }

    /** Sets the transport of the nodes that start from now on; null to leave it to their directories. */
    public final ClusterFixture on(Transport chosen) {
        transport = chosen;
        return this;
    }

    /** Puts a link with this bandwidth in front of each Raft port. Call it before any node starts. */
    public final ClusterFixture withBandwidth(long bytesPerSecond) {
        return withLinks(link -> link.bandwidth(bytesPerSecond));
    }

    /** Puts a proxy in front of each Raft port. Call it before any node starts. */
    public final ClusterFixture withLinks(UnaryOperator<FaultProxy> shape) {
        for (int node = 1; node <= ports.size(); node++) {
            links.put(node, shape.apply(FaultProxy.tcp(bindAddress(node))));
        }
        return with((node, builder) -> builder.bindAddress(bindAddress(node)));
    }

    /** Starts all nodes with static membership and waits for a leader. */
    public final ClusterFixture startAll() {
        int nodes = ports.size();
        boolean restart = Files.exists(directory(1));
        for (int i = 1; i <= nodes; i++) {
            start(i);
        }
        if (restart) {
            awaitLeader();
        } else {
            SetupTimeoutException.duringSetup(() -> {
                for (int i = 1; i <= nodes; i++) { // a majority can elect a leader before the last node has joined
                    awaitVoters(node(i), nodes);
                }
                awaitLeader();
            });
        }
        return this;
    }

    public static String id(int node) {
        return "node0" + node;
    }

    public String raftAddress(int node) {
        FaultProxy link = links.get(node);
        return link == null ? bindAddress(node) : link.address();
    }

    private String bindAddress(int node) {
        return "localhost:" + port(node);
    }

    public int port(int node) {
        return ports.get(node - 1);
    }

    public Path directory(int node) {
        return directory.resolve(id(node));
    }

    /** Returns {@code id=host:port} for each member. */
    public String[] members() {
        String[] members = new String[ports.size()];
        for (int i = 1; i <= members.length; i++) {
            members[i - 1] = id(i) + "=" + raftAddress(i);
        }
        return members;
    }

    /** Starts or restarts a node of the static membership. */
    public RaftNode start(int node) {
        return start(node, builder -> builder.members(members()));
    }

    /** Starts or restarts a node with the startup mode that {@code configure} sets. */
    public RaftNode start(int node, UnaryOperator<RaftNodeBuilder> configure) {
        RaftNodeBuilder builder = RaftNode.builder().id(id(node)).directory(directory(node));
        if (transport != null) {
            builder.transport(transport);
        }
        options.accept(node, builder);
        RaftNode started = configure.apply(builder).start();
        running.put(node, started);
        return started;
    }

    /** Starts a node whose startup mode requires an explicit Raft address. */
    public RaftNode startAt(int node, UnaryOperator<RaftNodeBuilder> configure) {
        return start(node, builder -> configure.apply(builder.raftAddress(raftAddress(node))));
    }

    /** Bootstraps a cluster on the first node and waits until it is ready. */
    public RaftNode bootstrap() throws InterruptedException {
        RaftNode first = startAt(1, builder -> builder.bootstrap());
        first.awaitReady(TIMEOUT);
        return first;
    }

    /** Returns the number of voters known to the node. */
    public static long voters(RaftNode node) {
        return node.status().members().stream().filter(MemberStatus::voter).count();
    }

    public static void awaitVoters(RaftNode node, int count) {
        await().atMost(TIMEOUT).until(() -> voters(node) == count);
    }

    public RaftNode node(int node) {
        RaftNode found = running.get(node);
        if (found == null) {
            throw new IllegalStateException(id(node) + " is not running");
        }
        return found;
    }

    /** Returns the running nodes, in the order of their numbers. */
    public List<RaftNode> nodes() {
        return List.copyOf(running.values());
    }

    /** Returns the replica below a running node. */
    protected final QueueBackend backend(int node) {
        return ((ReplicatedNode) node(node)).backend;
    }

    /** Waits until all running nodes are in contact with all members. */
    public void awaitContact() {
        await().atMost(TIMEOUT)
                .until(() -> running.values().stream()
                        .flatMap(node -> node.status().members().stream())
                        .allMatch(MemberStatus::reachable));
    }

    /** The queue {@code orders} of strings, on that node. */
    public RaftQueue<String> queue(int node) {
        return node(node).queue("orders", PayloadCodec.string());
    }

    /** As {@link #queue}, once that node is running. */
    public RaftQueue<String> awaitQueue(int node) {
        return await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> running.get(node), Objects::nonNull)
                .queue("orders", PayloadCodec.string());
    }

    /** Stops the node gracefully. */
    public void stop(int node) {
        RaftNode closing = node(node);
        running.remove(node);
        closing.close();
    }

    /** Simulates a crash: stops the node without notifying its peers. */
    public void kill(int node) {
        var crashing = (ReplicatedNode) node(node);
        running.remove(node);
        crashing.crash();
    }

    /** Stops the running nodes gracefully, in the order of their numbers. */
    public void stopAll() {
        running.keySet().forEach(this::stop);
    }

    public void killAll() {
        running.keySet().forEach(this::kill);
    }

    /** Waits for a leader that a majority of the running nodes recognize, and returns its number. */
    public int awaitLeader() {
        return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(10)).until(this::leader, leader -> leader > 0);
    }

    /** Returns the number of a running follower. */
    public int follower() {
        int leader = awaitLeader();
        return running.keySet().stream()
                .filter(node -> node != leader)
                .findFirst()
                .orElseThrow();
    }

    private int leader() {
        for (var candidate : running.entrySet()) {
            if (candidate.getValue().status().role() == Role.LEADER) {
                long followers = running.values().stream()
                        .filter(node ->
                                candidate.getValue().id().equals(node.status().leaderId()))
                        .count();
                if (followers > running.size() / 2) {
                    return candidate.getKey();
                }
            }
        }
        return 0;
    }

    /**
     * Stops all nodes gracefully, but kills the last of several, which would wait for a peer to transfer leadership to.
     */
    @Override
    public void close() {
        for (int node : running.keySet()) {
            if (running.size() == 1 && ports.size() > 1) {
                kill(node);
            } else {
                stop(node);
            }
        }
        links.values().forEach(FaultProxy::close);
    }
}
