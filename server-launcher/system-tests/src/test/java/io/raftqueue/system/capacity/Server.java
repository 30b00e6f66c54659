package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.capacity.probe.Application;
import io.raftqueue.system.capacity.probe.Probe;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.Processes;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One server process with its {@link Probe}. */
final class Server implements AutoCloseable {
    final String id;
    final NodeSpec spec;
    private final int probePort = FreePorts.one();
    private final Path home;
    private final Path data;
    private final long maxHeapBytes;
    private final Launch launch;
    private NodeProcess process;
    private long occupiedBytes;
    private Duration cpu = Duration.ZERO;

    Server(String id, Path home, Path data, Path agent, int heapMegabytes, Shape shape) {
        this.id = id;
        this.home = home;
        this.data = data;
        spec = NodeSpec.onFreePorts(id, data.toString());
        maxHeapBytes = (long) shape.get(Setup.MAX_HEAP_MB) << 20;
        Path jar = Path.of(System.getProperty("capacity.jar", System.getProperty("queue.jar")))
                .toAbsolutePath();
        launch = (maxHeapBytes == 0
                        ? Launch.plain().running(jar)
                        : Launch.plain().running(Application.class, jar))
                .withJvmFlags(List.of(
                        "-javaagent:" + agent + "=" + probePort,
                        "-Xms" + heapMegabytes + "m",
                        "-Xmx" + heapMegabytes + "m",
                        shape.has(Setup.G1) ? "-XX:+UseG1GC" : "-XX:+UseSerialGC",
                        "-XX:MarkSweepDeadRatio=0", // otherwise a full collection leaves some garbage in place
                        "-XX:+ExitOnOutOfMemoryError"));
    }

    /** @param flags the command line of the jar, which an {@link Application} does not use */
    void start(String flags) {
        String arguments = maxHeapBytes == 0
                ? flags
                : "%s %s %s %s %d".formatted(id, data, spec.raftAddress(), spec.httpAddress(), maxHeapBytes);
        process = NodeProcess.start(home, arguments, launch);
    }

    void awaitRole() throws IOException {
        process.awaitLine(id + " is (leader|follower) .*");
        occupy(occupiedBytes);
    }

    /** Takes this much of the heap away, also after a restart. */
    void occupy(long bytes) throws IOException {
        occupiedBytes = bytes;
        ask(Probe.Action.OCCUPY, bytes);
    }

    Map<String, Long> ask(Probe.Action action) throws IOException {
        return ask(action, 0);
    }

    Map<String, Long> ask(Probe.Action action, long number) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), probePort)) {
            socket.setSoTimeout((int) NodeProcess.TIMEOUT.toMillis());
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeUTF(action.name());
            out.writeLong(number);
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!response.endsWith(Probe.END)) {
                throw new IOException(action + " failed on " + id + ": " + response);
            }
            return response.lines()
                    .map(line -> line.split("=", 2))
                    .filter(pair -> pair.length == 2)
                    .collect(Collectors.toMap(pair -> pair[0], pair -> Long.valueOf(pair[1])));
        }
    }

    void awaitRequests(int count) {
        await(count + " requests in flight")
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> ask(Probe.Action.COUNT_REQUESTS).get("requests"), requests -> requests == count);
    }

    long connections() throws IOException {
        return ask(Probe.Action.COUNT_REQUESTS).get("connections");
    }

    void awaitConnectionsBelow(long limit) {
        await("closed connections")
                .pollInSameThread()
                .atMost(Duration.ofMinutes(2))
                .until(this::connections, open -> open < limit);
    }

    long directoryBytes() {
        return Processes.sizeOf(data);
    }

    void wipe() throws IOException {
        TestFiles.delete(data);
    }

    /** The JVM does not exit when it runs out of direct memory, so the output counts too. */
    void assertSurvived() {
        List<String> output =
                Stream.concat(process.err().stream(), process.out().stream()).toList();
        assertThat(output.stream()
                        .filter(line -> line.contains("OutOfMemoryError"))
                        .limit(3))
                .as("the output of " + id)
                .isEmpty();
        assertThat(process.isAlive()).as("%s is alive", id).isTrue();
    }

    /** Returns the processor time of the processes that were killed. */
    Duration cpu() {
        return cpu;
    }

    /** Kills the process with SIGKILL, and prints its last warnings. */
    @Override
    public void close() {
        if (process != null) {
            ProcessHandle.of(process.pid())
                    .flatMap(handle -> handle.info().totalCpuDuration())
                    .ifPresent(used -> cpu = cpu.plus(used));
            process.close();
            List<String> warnings = process.err().stream()
                    .filter(line -> !line.contains(" AUDIT "))
                    .toList();
            warnings.stream()
                    .skip(Math.max(0, warnings.size() - 30))
                    .forEach(line -> System.out.println(id + " ! " + line));
        }
    }
}
