package io.raftqueue.system.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.SetupTimeoutException;
import io.raftqueue.system.faults.NetworkLab;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of server processes, three by default. Nodes are numbered from 0. Their usual command lines are those from
 * the original Go program's README, except for the ports.
 */
public final class ThreeNodeCluster {
    private final Processes processes;
    private final int[] raft;
    private final int[] http;
    private final NodeProcess[] nodes;
    private final IntFunction<Launch> launches;
    private final Optional<NetworkLab> lab;
    private final Map<Integer, Map<String, String>> environments = new HashMap<>();

    /** Creates three nodes on the loopback interface. */
    public ThreeNodeCluster(Processes processes) {
        this(processes, 3, Launch.plain());
    }

    /** Creates this many nodes on the loopback interface. */
    public ThreeNodeCluster(Processes processes, int size, Launch launch) {
        this(processes, size, node -> launch, Optional.empty());
    }

    /** Creates three nodes in a network that can be partitioned. This JVM always reaches every node. */
    public ThreeNodeCluster(Processes processes, NetworkLab lab) {
        this(processes, 3, node -> Launch.in(lab, node), Optional.of(lab));
    }

    private ThreeNodeCluster(Processes processes, int size, IntFunction<Launch> launches, Optional<NetworkLab> lab) {
        this.processes = processes;
        this.raft = IntStream.range(0, size).map(i -> processes.freePort()).toArray();
        this.http = IntStream.range(0, size).map(i -> processes.freePort()).toArray();
        this.nodes = new NodeProcess[size];
        this.launches = launches;
        this.lab = lab;
    }

    public static String id(int node) {
        return "node0" + (node + 1);
    }

    /** Returns the node's command line, with -leader or -paddr. */
    public String commandLine(int node) {
        return (node == 0 ? "-leader " : "") + baseCommandLine(node) + (node == 0 ? "" : " -paddr=" + httpAddress(0));
    }

    /** Returns the node's command line with -members. */
    public String membersCommandLine(int node) {
        return baseCommandLine(node) + " -members=" + members();
    }

    /** Returns the value of -members. */
    public String members() {
        return IntStream.range(0, nodes.length)
                .mapToObj(node -> id(node) + "=" + raftAddress(node))
                .collect(Collectors.joining(","));
    }

    /** Returns the node's command line without -leader or -paddr. */
    public String baseCommandLine(int node) {
        String addresses =
                lab.map(l -> l.flags(node)).orElse("-raddr=" + raftAddress(node) + " -haddr=" + httpAddress(node));
        return "-id=%s -dir=./tmp/%s %s".formatted(id(node), id(node), addresses);
    }

    public String raftAddress(int node) {
        return lab.map(l -> l.raftAddress(node)).orElse("localhost:" + raft[node]);
    }

    public String httpAddress(int node) {
        return lab.map(l -> l.httpAddress(node)).orElse("localhost:" + http[node]);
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

    private NodeProcess start(int node, String line, Launch launch) {
        nodes[node] = processes.start(line, launch.with(environments.getOrDefault(node, Map.of())));
        return nodes[node];
    }

    /** Sets environment variables for every start of this node. */
    public ThreeNodeCluster environment(int node, Map<String, String> environment) {
        environments.put(node, environment);
        return this;
    }

    /** Returns the node's data directory. */
    public Path directory(int node) {
        return processes.directory().resolve("tmp").resolve(id(node));
    }

    /** Starts all nodes at once, and returns when all are voters of one cluster. */
    public ThreeNodeCluster startAll() {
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
    public ThreeNodeCluster awaitFormed() {
        await(nodes.length + " voters and a leader on every node")
                .atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    var stats = new ArrayList<JsonNode>();
                    for (NodeProcess node : nodes) {
                        if (node.isAlive()) {
                            stats.add(node.stats());
                        }
                    }
                    return new ClusterStats(stats).isFormed(nodes.length);
                });
        return this;
    }

    public static int voters(NodeProcess node) throws InterruptedException {
        return ClusterStats.voters(node.stats());
    }

    /** Waits until exactly one running node is leader, and returns its index. */
    public int leader() {
        return await("one leader")
                .atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .until(this::leaders, leaders -> leaders.size() == 1)
                .get(0);
    }

    /** Transfers the leadership, repeatedly: a transfer may be refused or time out while the node catches up. */
    public void lead(int node) {
        await().atMost(NodeProcess.TIMEOUT).until(() -> {
            node(leader()).post("/members/" + id(node) + "/lead", "");
            return leader() == node;
        });
    }

    private List<Integer> leaders() throws InterruptedException {
        var stats = new ArrayList<JsonNode>();
        for (NodeProcess node : nodes) {
            stats.add(node.isAlive() ? node.stats() : MissingNode.getInstance());
        }
        return new ClusterStats(stats).leaders();
    }

    public static String comment(String content) {
        return "{\"timestamp\":\"2022-05-15T17:19:09Z\",\"author\":\"John Doe\",\"content\":\"" + content + "\"}";
    }

    public Response send(int node, String content) throws IOException, InterruptedException {
        return nodes[node].post("/send", comment(content));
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
