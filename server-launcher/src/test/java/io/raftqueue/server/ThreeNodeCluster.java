package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.server.faults.NetworkLab;
import io.raftqueue.simulation.SetupTimeoutException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A three-node cluster started with the command lines from the original Go program's README, except for the ports.
 * Nodes are numbered from 0.
 */
final class ThreeNodeCluster {
    private final Processes processes;
    private final int[] raft;
    private final int[] http;
    private final NodeProcess[] nodes = new NodeProcess[3];
    private Optional<NetworkLab> lab = Optional.empty();
    private final Map<Integer, Map<String, String>> environments = new HashMap<>();

    /** Creates a cluster on the loopback interface. */
    ThreeNodeCluster(Processes processes) {
        this.processes = processes;
        this.raft = IntStream.range(0, 3).map(i -> processes.freePort()).toArray();
        this.http = IntStream.range(0, 3).map(i -> processes.freePort()).toArray();
    }

    /** Creates a cluster in a network that can be partitioned. This JVM always reaches every node. */
    ThreeNodeCluster(Processes processes, NetworkLab lab) {
        this(processes);
        this.lab = Optional.of(lab);
    }

    static String id(int node) {
        return "node0" + (node + 1);
    }

    /** Returns the node's command line, with -leader or -paddr. */
    String commandLine(int node) {
        return (node == 0 ? "-leader " : "") + baseCommandLine(node) + (node == 0 ? "" : " -paddr=" + httpAddress(0));
    }

    /** Returns the node's command line without -leader or -paddr. */
    String baseCommandLine(int node) {
        String addresses =
                lab.map(l -> l.flags(node)).orElse("-raddr=" + raftAddress(node) + " -haddr=" + httpAddress(node));
        return "-id=%s -dir=./tmp/%s %s".formatted(id(node), id(node), addresses);
    }

    String raftAddress(int node) {
        return lab.map(l -> l.raftAddress(node)).orElse("localhost:" + raft[node]);
    }

    String httpAddress(int node) {
        return lab.map(l -> l.httpAddress(node)).orElse("localhost:" + http[node]);
    }

    NodeProcess node(int node) {
        return nodes[node];
    }

    NodeProcess start(int node) {
        return start(node, commandLine(node));
    }

    NodeProcess start(int node, String line) {
        Launch launch = lab.map(l -> Launch.in(l, node)).orElse(Launch.plain());
        return start(node, line, launch);
    }

    /** Starts the node with a different jar. */
    NodeProcess start(int node, Path jar) {
        return start(node, commandLine(node), Launch.plain().running(jar));
    }

    private NodeProcess start(int node, String line, Launch launch) {
        nodes[node] = processes.start(line, launch.with(environments.getOrDefault(node, Map.of())));
        return nodes[node];
    }

    /** Sets environment variables for every start of this node. */
    ThreeNodeCluster environment(int node, Map<String, String> environment) {
        environments.put(node, environment);
        return this;
    }

    /** Returns the node's data directory. */
    Path directory(int node) {
        return processes.directory().resolve("tmp").resolve(id(node));
    }

    /** Starts all three nodes at once, and returns when all are voters of one cluster. */
    ThreeNodeCluster startAll() {
        boolean restart = nodes[0] != null;
        for (int i = 0; i < 3; i++) {
            start(i);
        }
        if (restart) {
            return awaitFormed();
        }
        SetupTimeoutException.duringSetup(this::awaitFormed);
        return this;
    }

    /** Waits until every running node sees three voters and a leader. */
    ThreeNodeCluster awaitFormed() {
        await("three voters and a leader on every node")
                .atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    for (NodeProcess node : nodes) {
                        if (node.isAlive()
                                && !(voters(node) == 3 && !node.stat("leader").isEmpty())) {
                            return false;
                        }
                    }
                    return true;
                });
        return this;
    }

    static int voters(NodeProcess node) throws InterruptedException {
        return node.stat("latest_configuration").split("Suffrage:Voter", -1).length - 1;
    }

    /** Waits until exactly one running node is leader, and returns its index. */
    int leader() {
        List<Integer> leaders = new ArrayList<>();
        await("one leader")
                .atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    leaders.clear();
                    for (int i = 0; i < 3; i++) {
                        if (nodes[i].isAlive() && nodes[i].stat("state").equals("Leader")) {
                            leaders.add(i);
                        }
                    }
                    return leaders.size() == 1;
                });
        return leaders.get(0);
    }

    static String comment(String content) {
        return "{\"timestamp\":\"2022-05-15T17:19:09Z\",\"author\":\"John Doe\",\"content\":\"" + content + "\"}";
    }

    Response send(int node, String content) throws IOException, InterruptedException {
        return nodes[node].post("/send", comment(content));
    }

    /** Takes the next comment and returns its content, or null if the queue is empty. */
    String receive(int node) throws IOException, InterruptedException {
        Response response = nodes[node].get("/recieve");
        assertThat(response.status()).as(response.body()).isEqualTo(200);
        return response.json().path("Data").path("content").asText(null);
    }

    /** Takes all waiting comments, in order. */
    List<String> drain(int node) throws IOException, InterruptedException {
        var all = new ArrayList<String>();
        for (String content = receive(node); content != null; content = receive(node)) {
            all.add(content);
        }
        return all;
    }
}
