package io.raftqueue.testing;

import io.raftqueue.NodeOptions;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.platform.LoopbackPorts;
import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.time.SkippingClock;
import io.raftqueue.internal.engine.replica.runtime.Timing;
import io.raftqueue.internal.engine.replica.runtime.TransportChoice;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A temporary in-process cluster for integration tests. It uses free loopback ports and a temporary directory, and
 * disables fsync and JMX.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(3)) {
 *     RaftQueue<Order> queue = cluster.node(1).queue("orders", Order.class);
 *     queue.send(order);
 * }
 * }</pre>
 */
public final class TestCluster implements AutoCloseable {
    private static final long POLL_INTERVAL_MILLIS = 5;

    private final Transport transport;
    private final Path directory;
    private final List<String> members;
    private final Map<Integer, MemberNode> running = new ConcurrentSkipListMap<>();
    private final SkippingClock clock = new SkippingClock();

    private TestCluster(Path directory, List<String> members, Transport transport) {
        this.transport = transport;
        this.directory = directory;
        this.members = members;
    }

    /**
     * Starts a cluster. The first calls wait for the initial leader election, which takes about a second.
     *
     * @param nodes 1 to 7
     */
    public static TestCluster start(int nodes) {
        return start(nodes, Transport.DIRECT);
    }

    static TestCluster start(int nodes, Transport transport) {
        List<Integer> ports = LoopbackPorts.belowEphemeralRange(nodes);
        List<String> members = IntStream.range(0, nodes)
                .mapToObj(i -> id(i + 1) + "=localhost:" + ports.get(i))
                .toList();
        TestCluster cluster;
        try {
            cluster = new TestCluster(Files.createTempDirectory("raftqueue-"), members, transport);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a temporary directory: " + e.getMessage(), e);
        }
        try {
            for (int i = 1; i <= nodes; i++) {
                cluster.restart(i);
            }
            return cluster;
        } catch (RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    private static String id(int number) {
        return "node0" + number;
    }

    /**
     * Returns the node with the given number, starting at 1.
     *
     * @throws IllegalStateException if the node was killed
     */
    public RaftNode node(int number) {
        RaftNode node = running.get(number);
        if (node == null) {
            throw new IllegalStateException(
                    "node " + number + " of " + members.size() + " is not running: restart(" + number + ") starts it");
        }
        return node;
    }

    /** Returns the number of the leader. Blocks until there is one, so a majority must be running. */
    public int leader() throws InterruptedException {
        while (true) {
            for (Map.Entry<Integer, MemberNode> each : running.entrySet()) {
                if (each.getValue().status().role() == Role.LEADER) {
                    return each.getKey();
                }
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    /**
     * Crashes a node, as {@code kill -9} would. Its queues and workers stop, and their leased messages are redelivered
     * when the leases expire.
     */
    public void kill(int number) {
        RaftNode node = node(number);
        running.remove(number);
        ((MemberNode) node).crash();
    }

    /** Restarts a killed node with its address and data, and returns it. Queue handles must be obtained again. */
    public RaftNode restart(int number) {
        if (number < 1 || number > members.size() || running.containsKey(number)) {
            throw new IllegalStateException("node " + number + " cannot be started: "
                    + (running.containsKey(number) ? "it is running" : "the nodes are 1 to " + members.size()));
        }
        RaftNode.builder().members(members.toArray(String[]::new)); // refuses too many members
        MemberNode node = MemberNode.start(
                options(number),
                new TransportChoice(transport, null),
                new Timing(clock, Timing.DEFAULT.electionTimeout()),
                HeapBudget.ofThisProcess(),
                0);
        running.put(number, node);
        return node;
    }

    /** The builder's defaults, without a disk watermark and fsync. The builder itself accepts no clock. */
    private NodeOptions options(int number) {
        String member = members.get(number - 1);
        return new NodeOptions(
                id(number),
                directory.resolve(id(number)),
                new NodeOptions.Begin.Members(members),
                member.substring(member.indexOf('=') + 1),
                null,
                "",
                Duration.ofSeconds(10),
                1 << 20,
                SizeLimit.MAX_BATCH_BYTES,
                0,
                false,
                false,
                List.of(),
                null);
    }

    /**
     * Returns the clock that all nodes share, also after a restart.
     *
     * @since 0.5.0
     */
    public TestClock clock() {
        return new TestClock(clock, () -> List.copyOf(running.values()));
    }

    /**
     * Waits until every message in every queue has been acknowledged, removed by {@code poll} or dead-lettered. Delayed
     * messages and messages in retry backoff count as unprocessed.
     *
     * @throws AssertionError with the queues' stats, if messages remain after {@code timeout}
     */
    public void awaitHandled(Duration timeout) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (true) {
            RaftNode node = running.values().stream()
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("no node is running"));
            node.awaitReady(timeout); // also catches up with earlier sends through any node
            List<QueueStats> unfinished = node.queues().stream()
                    .filter(each -> each.depth() + each.leased() + each.delayed() > 0)
                    .toList();
            if (unfinished.isEmpty()) {
                return;
            }
            if (System.nanoTime() - startNanos > timeout.toNanos()) {
                throw new AssertionError("not handled after " + TimeText.of(timeout) + ": "
                        + unfinished.stream().map(TestCluster::describe).collect(Collectors.joining("; ")));
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    private static String describe(QueueStats queue) {
        return "queue " + queue.name() + " has " + queue.depth() + " ready, " + queue.leased() + " leased, "
                + queue.delayed() + " delayed, " + queue.dead() + " dead";
    }

    /** Closes all nodes, and removes their data. */
    @Override
    public void close() {
        running.values().forEach(RaftNode::close);
        running.clear();
        try {
            PortableFiles.deleteTree(directory);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory + ": " + e.getMessage(), e);
        }
    }
}
