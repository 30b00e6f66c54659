package io.raftqueue.system.harness;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.SetupTimeoutException;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.faults.NetworkLab;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster of server processes, three by default. Nodes are numbered from 0. Their usual command lines are those from
 * the original Go program's README, except for the ports.
 */
public final class ProcessCluster {
    private final Processes processes;
    private final List<NodeSpec> specs;
    private final NodeProcess[] nodes;
    private final IntFunction<Launch> launches;

    private final Map<Integer, Map<String, String>> environments = new HashMap<>();
    private boolean fixedMembers;

    /** Creates three nodes on the loopback interface. */
    public ProcessCluster(Processes processes) {
        this(processes, 3, Launch.plain());
    }

    /** Creates this many nodes on the loopback interface. */
    public ProcessCluster(Processes processes, int size, Launch launch) {
        this(processes, size, node -> NodeSpec.onFreePorts(id(node)), node -> launch);
    }

    /** Creates three nodes in a network that can be partitioned. This JVM always reaches every node. */
    public ProcessCluster(Processes processes, NetworkLab lab) {
        this(processes, 3, node -> NodeSpec.in(lab, node, id(node), "./tmp/" + id(node)), node -> Launch.in(lab, node));
    }

    private ProcessCluster(Processes processes, int size, IntFunction<NodeSpec> specs, IntFunction<Launch> launches) {
        this.processes = processes;
        this.specs = IntStream.range(0, size).mapToObj(specs).toList();
        this.nodes = new NodeProcess[size];
        this.launches = launches;
    }

    public static String id(int node) {
        return NodeSpec.id(node);
    }

    /** Returns the node's usual command line. */
    public String commandLine(int node) {
        return fixedMembers
                ? baseCommandLine(node) + " -members=" + members()
                : specs.get(node).flagsToJoin(specs.get(0));
    }

    /** Makes the usual command lines have -members instead of -leader and -paddr. */
    public ProcessCluster useFixedMembers() {
        fixedMembers = true;
        return this;
    }

    /** Returns the value of -members. */
    public String members() {
        return NodeSpec.members(specs);
    }

    /** Returns the node's command line without -leader or -paddr. */
    public String baseCommandLine(int node) {
        return specs.get(node).flags();
    }

    public String raftAddress(int node) {
        return specs.get(node).raftAddress();
    }

    public String httpAddress(int node) {
        return specs.get(node).httpAddress();
    }

    public String[] httpAddresses() {
        return specs.stream().map(NodeSpec::httpAddress).toArray(String[]::new);
    }

    /** Opens a Java client that knows all nodes. */
    public RaftQueueClient connect() {
        return connect(httpAddresses());
    }

    /** Opens a Java client whose calls allow for a busy machine. */
    public static RaftQueueClient connect(String... addresses) {
        return connect(NodeProcess.TIMEOUT, addresses);
    }

    public static RaftQueueClient connect(Duration timeout, String... addresses) {
        return RaftQueueClient.builder().to(addresses).timeout(timeout).open();
    }

    public NodeProcess node(int node) {
        return nodes[node];
    }

    public NodeProcess start(int node) {
        return start(node, commandLine(node));
    }

    public NodeProcess start(int node, String line) {
        return start(node, line, launches.apply(node));
    }

    /** Starts the node with a different jar. */
    public NodeProcess start(int node, Path jar) {
        return start(node, commandLine(node), Launch.plain().running(jar));
    }

    /** Starts the node with its usual command line and these further flags. */
    public NodeProcess startWith(int node, String flags) {
        return start(node, commandLine(node) + " " + flags);
    }

    private NodeProcess start(int node, String line, Launch launch) {
        nodes[node] = processes.start(line, launch.with(environments.getOrDefault(node, Map.of())));
        return nodes[node];
    }

    /** Sets environment variables for every start of this node. */
    public ProcessCluster environment(int node, Map<String, String> environment) {
        environments.put(node, environment);
        return this;
    }

    /** Sets environment variables for every start of every node. */
    public void environment(Map<String, String> environment) {
        IntStream.range(0, nodes.length).forEach(node -> environment(node, environment));
    }

    /** Returns the node's data directory. */
    public Path directory(int node) {
        return processes.directory().resolve("tmp").resolve(id(node));
    }

    /** Returns the size of the node's files whose names begin with one of the prefixes. */
    public long bytesOf(int node, String... prefixes) {
        return Stream.of(directory(node)
                        .toFile()
                        .listFiles((parent, name) -> Stream.of(prefixes).anyMatch(name::startsWith)))
                .mapToLong(File::length)
                .sum();
    }

    /** Kills the node if it runs, and deletes its data directory. */
    public void wipe(int node) throws IOException, InterruptedException {
        nodes[node].kill();
        TestFiles.delete(directory(node));
    }

    public void killAll() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
    }

    /** Kills the leader, and returns its index. */
    public int killLeader() throws InterruptedException {
        int leader = leader();
        nodes[leader].kill();
        return leader;
    }

    /** Stops the node with SIGTERM, after which it must exit with 0. */
    public void stop(int node) throws InterruptedException {
        assertThat(nodes[node].terminate()).as(nodes[node]::toString).isZero();
    }

    /** Starts the node with this build, and waits until the cluster has formed. */
    public ProcessCluster rejoin(int node) {
        start(node);
        return awaitFormed();
    }

    /** Stops the node and starts it with this build, as one step of a rolling upgrade. */
    public void upgrade(int node) throws InterruptedException {
        stop(node);
        rejoin(node);
    }

    /** Starts these nodes with a different jar and the others with this build, and waits until the cluster has formed. */
    public void startAllWith(Path jar, Integer... nodesOfJar) {
        for (int node = 0; node < nodes.length; node++) {
            Launch launch = launches.apply(node);
            start(node, commandLine(node), List.of(nodesOfJar).contains(node) ? launch.running(jar) : launch);
        }
        awaitFormed();
    }

    /** Starts all nodes at once, and returns when all are voters of one cluster. */
    public ProcessCluster startAll() {
        boolean restart = nodes[0] != null;
        for (int i = 0; i < nodes.length; i++) {
            start(i);
        }
        if (restart) {
            return awaitFormed();
        }
        SetupTimeoutException.duringSetup(this::awaitFormed);
        return this;
    }

    /** Waits until every running node sees a leader, and all nodes as voters. */
    public ProcessCluster awaitFormed() {
        eventually(nodes.length + " voters and a leader on every node")
                .pollInterval(Duration.ofMillis(50))
                .until(() -> ClusterStats.of(
                                Stream.of(nodes).filter(NodeProcess::isAlive).toList())
                        .isFormed(nodes.length));
        return this;
    }

    /** Waits until exactly one running node is leader, and returns its index. */
    public int leader() {
        return eventually("one leader")
                .pollInterval(Duration.ofMillis(50))
                .until(() -> stats().leaders(), leaders -> leaders.size() == 1)
                .get(0);
    }

    /** Transfers the leadership, repeatedly: a transfer may be refused or time out while the node catches up. */
    public void lead(int node) {
        eventually().until(() -> {
            node(leader()).post("/members/" + id(node) + "/lead", "");
            return leader() == node;
        });
    }

    /** Returns what the nodes report, by their index. */
    public ClusterStats stats() throws InterruptedException {
        return ClusterStats.of(List.of(nodes));
    }

    public static String comment(String content) {
        return "{\"timestamp\":\"2022-05-15T17:19:09Z\",\"author\":\"John Doe\",\"content\":\"" + content + "\"}";
    }

    public Response send(int node, String content) throws IOException, InterruptedException {
        return nodes[node].send(content);
    }

    /** Sends a comment that must be acknowledged. */
    public void store(int node, String content) throws IOException, InterruptedException {
        assertStatus(201, send(node, content));
    }

    /** Stores this many comments through the nodes in turn, and returns them. */
    public List<String> storeMany(int count) throws IOException, InterruptedException {
        List<String> contents =
                IntStream.range(0, count).mapToObj(i -> "comment " + i).toList();
        for (int i = 0; i < count; i++) {
            store(i % nodes.length, contents.get(i));
        }
        return contents;
    }

    /** Takes the next comment and returns its content, or null if the queue is empty. */
    public String receive(int node) throws IOException, InterruptedException {
        Response response = nodes[node].get("/recieve");
        assertThat(response.status()).as(response.body()).isEqualTo(200);
        return response.json().path("Data").path("content").asText(null);
    }

    /** Takes all waiting comments, in order. */
    public List<String> drain(int node) throws IOException, InterruptedException {
        var all = new ArrayList<String>();
        for (String content = receive(node); content != null; content = receive(node)) {
            all.add(content);
        }
        return all;
    }
}
