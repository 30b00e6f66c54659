package io.raftqueue.benchmark.server;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Nodes, three by default, started by the {@code queue} script. {@code -Dbenchmark.script=FILE} selects the script of another
 * checkout.
 */
final class ShippedCluster implements AutoCloseable {
    private static final Launch SCRIPT = Launch.script(Path.of(System.getProperty("benchmark.script", "queue")));

    static final Map<String, String> SMALL_HEAP = Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m");

    private final Processes processes;
    private final ProcessCluster cluster;

    ShippedCluster(Path directory) throws IOException {
        this(directory, Map.of());
    }

    ShippedCluster(Path directory, Map<String, String> environment) throws IOException {
        this(directory, environment, 3);
    }

    ShippedCluster(Path directory, Map<String, String> environment, int nodes) throws IOException {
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
        return cluster.node(cluster.leader()).http();
    }

    /** Returns the size of the leader's log, with the compacted files. */
    long diskBytes() {
        return cluster.bytesOf(cluster.leader(), "log-", "carried-");
    }

    /** Returns the leader's heap after a full collection. */
    long liveHeap() throws IOException {
        return cluster.node(cluster.leader()).liveHeap();
    }

    String[] addresses() {
        return cluster.httpAddresses();
    }

    @Override
    public void close() throws IOException {
        processes.cleanUp();
    }
}
