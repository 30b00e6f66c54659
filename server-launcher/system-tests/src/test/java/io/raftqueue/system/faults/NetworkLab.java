package io.raftqueue.system.faults;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Prerequisites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A network for the nodes of one test that can be partitioned. Nodes are numbered from 0. With root, each node gets its
 * own network namespace. Otherwise all share the loopback interface, partitions are impossible, and {@link #describe()}
 * says so. Closing the lab kills the processes still running in it and cleans up.
 *
 * <pre>{@code
 * try (var lab = NetworkLab.openOrSkip()) {
 *     var cluster = new ProcessCluster(processes, lab).startAll();
 *     lab.isolate(0);
 *     lab.heal();
 * }
 * }</pre>
 */
public final class NetworkLab implements AutoCloseable {
    private static final int RAFT_PORT = 3001;
    private static final int HTTP_PORT = 3000;

    private final int nodes;
    private final Optional<Namespaces> namespaces;
    private final String description;
    private final List<String> raft = new ArrayList<>();
    private final List<String> http = new ArrayList<>();
    private final Thread onExit = new Thread(this::removeNamespaces, "network-lab-exit");
    private Optional<PortForwarder> forwarder = Optional.empty();

    private NetworkLab(int nodes, Optional<Namespaces> namespaces, String description) {
        this.nodes = nodes;
        this.namespaces = namespaces;
        this.description = description;
        for (int node = 0; node < nodes; node++) {
            if (namespaces.isPresent()) {
                raft.add(namespaces.get().host(node) + ":" + RAFT_PORT);
                http.add(namespaces.get().host(node) + ":" + HTTP_PORT);
            } else {
                raft.add("localhost:" + FreePorts.one());
                http.add("localhost:" + FreePorts.one());
            }
        }
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    /** Opens a network for this many nodes, in namespaces if possible. */
    public static NetworkLab open(int nodes) {
        try {
            return new NetworkLab(
                    nodes,
                    Optional.of(Namespaces.create(nodes)),
                    "network: " + nodes + " namespaces and a bridge, partitions are possible");
        } catch (IOException e) {
            return loopback(nodes, e.getMessage());
        }
    }

    /** Opens a network of three nodes that can be partitioned, or skips the test. */
    public static NetworkLab openOrSkip() {
        NetworkLab lab = open(3);
        Prerequisites.require(lab.canCut(), lab.describe());
        return lab;
    }

    /** Opens a network on the loopback interface. */
    public static NetworkLab loopback(int nodes, String reason) {
        return new NetworkLab(nodes, Optional.empty(), "network: loopback, NO partitions (" + reason + ")");
    }

    /** Whether nodes can be partitioned from each other. */
    public boolean canCut() {
        return namespaces.isPresent();
    }

    /** Returns a one-line description of this network, including why partitions are impossible if they are. */
    public String describe() {
        return description;
    }

    public int nodes() {
        return nodes;
    }

    public String raftAddress(int node) {
        return raft.get(node);
    }

    /** Returns the HTTP address at which the other nodes and the hub reach a node. */
    public String httpAddress(int node) {
        return http.get(node);
    }

    /** Returns a node's addresses as flags for the jar. */
    public String flags(int node) {
        return "-raddr=" + raftAddress(node) + " -haddr=" + httpAddress(node) + (canCut() ? " -insecure" : "");
    }

    /** Returns the prefix that runs a command in a node's namespace. */
    public List<String> prefix(int node) {
        return namespaces.map(n -> n.enter(node)).orElse(List.of());
    }

    /** Returns the prefix for a process that must reach every node during a partition. */
    public List<String> hubPrefix() {
        return namespaces.map(Namespaces::enterHub).orElse(List.of());
    }

    /**
     * Returns the HTTP address at which this JVM reaches a node, even during a partition. With namespaces this is a
     * loopback port forwarded by a helper process, which suits tests but not benchmarks.
     */
    public synchronized String localHttpAddress(int node) {
        if (namespaces.isEmpty()) {
            return httpAddress(node);
        }
        try {
            if (forwarder.isEmpty()) {
                forwarder = Optional.of(PortForwarder.open(hubPrefix()));
            }
            return "localhost:" + forwarder.get().localPortFor(namespaces.get().host(node), HTTP_PORT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Drops packets from one node to the other; the reverse direction stays open. */
    public void cut(int from, int to) {
        apply(n -> n.cut(from, List.of(to)));
    }

    /** Partitions this node from all others. Clients in the hub still reach it. */
    public void isolate(int node) {
        dropOutgoing(node);
        dropIncoming(node);
    }

    /** Drops this node's outgoing packets to the other nodes. */
    public void dropOutgoing(int node) {
        apply(n -> n.cut(node, n.others(node)));
    }

    /** Drops this node's incoming packets from the other nodes. */
    public void dropIncoming(int node) {
        apply(n -> {
            for (int other : n.others(node)) {
                n.cut(other, List.of(node));
            }
        });
    }

    /** Partitions two groups from each other. Nodes in neither group reach both. */
    public void split(Set<Integer> one, Set<Integer> other) {
        apply(n -> {
            for (int node : one) {
                n.cut(node, List.copyOf(other));
            }
            for (int node : other) {
                n.cut(node, List.copyOf(one));
            }
        });
    }

    /** Partitions the other nodes into two halves, both of which reach this node. */
    public void bridge(int middle) {
        List<Integer> rest =
                IntStream.range(0, nodes).filter(node -> node != middle).boxed().toList();
        int half = rest.size() / 2;
        split(Set.copyOf(rest.subList(0, half)), Set.copyOf(rest.subList(half, rest.size())));
    }

    /** Removes all partitions. */
    public void heal() {
        apply(n -> {
            for (int node = 0; node < nodes; node++) {
                n.heal(node);
            }
        });
    }

    private interface Change {
        void on(Namespaces namespaces) throws IOException;
    }

    private void apply(Change change) {
        if (namespaces.isEmpty()) {
            throw new IllegalStateException("nothing can be cut here: " + description);
        }
        try {
            change.on(namespaces.get());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void removeNamespaces() {
        namespaces.ifPresent(n -> {
            try {
                n.remove();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Override
    public void close() {
        forwarder.ifPresent(PortForwarder::close);
        removeNamespaces();
        Runtime.getRuntime().removeShutdownHook(onExit);
    }
}
