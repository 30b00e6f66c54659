package io.raftqueue.benchmark.server;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.Processes;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Nodes, three by default, started by the {@code queue} script. {@code -Dbenchmark.script=FILE} selects the script of another
 * checkout.
 */
final class ShippedCluster implements AutoCloseable {
    static final Launch SCRIPT = Launch.script(Path.of(System.getProperty("benchmark.script", "queue")));

    private final Processes processes;
    private final ProcessCluster cluster;
    private final int nodes;

    ShippedCluster(Path directory) throws IOException {
        this(directory, Map.of());
    }

    ShippedCluster(Path directory, Map<String, String> environment) throws IOException {
        this(directory, environment, 3);
    }

    ShippedCluster(Path directory, Map<String, String> environment, int nodes) throws IOException {
        this.nodes = nodes;
        processes = Processes.in(Files.createTempDirectory(Files.createDirectories(directory), "cluster"));
        cluster = new ProcessCluster(processes, nodes, SCRIPT.with(environment));
        try {
            cluster.startAll();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns the leader's HTTP address. */
    HostPort leader() {
        return HostPort.parse(cluster.httpAddress(cluster.leader()), HostPort.Use.CONNECT);
    }

    /** Returns the size of the leader's log. */
    long logBytes() {
        File[] files =
                cluster.directory(cluster.leader()).toFile().listFiles((directory, name) -> name.endsWith(".seg"));
        return Stream.of(files).mapToLong(File::length).sum();
    }

    /** Returns the size of the leader's log, with the compacted files. */
    long diskBytes() {
        File[] files = cluster.directory(cluster.leader())
                .toFile()
                .listFiles((directory, name) -> name.startsWith("carried-"));
        return logBytes() + Stream.of(files).mapToLong(File::length).sum();
    }

    /** Returns the leader's heap after a full collection. */
    long liveHeap() throws IOException {
        String jcmd = ChildJvm.tool("jcmd");
        Process process = new ProcessBuilder(jcmd, Long.toString(leaderPid()), "GC.class_histogram").start();
        String histogram = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }

    String[] addresses() {
        return IntStream.range(0, nodes).mapToObj(cluster::httpAddress).toArray(String[]::new);
    }

    long leaderPid() {
        return cluster.node(cluster.leader()).pid();
    }

    /** Kills all nodes, and starts them again. */
    void restart() throws InterruptedException {
        for (int node = 0; node < nodes; node++) {
            cluster.node(node).kill();
        }
        cluster.startAll();
    }

    @Override
    public void close() throws IOException {
        processes.cleanUp();
    }
}
