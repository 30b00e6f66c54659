package io.raftqueue.benchmark.library;

import io.raftqueue.benchmark.Load;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@link ClusterMain} in a separate JVM, by default with 512 MB, and sends it commands. Its other output is printed.
 * {@code -Dbenchmark.jvm="..."} passes JVM options, with {@code %s} replaced by the directory name.
 */
final class ClusterProcess implements AutoCloseable {
    private static final String OPTIONS = System.getProperty("benchmark.jvm", "");

    private final Process process;
    private final DrivenJvm jvm;

    /** Returns once the members in {@code startupArgs}, the arguments for {@link ClusterMain}, are ready. */
    ClusterProcess(Path directory, int heapMegabytes, String... startupArgs) throws IOException {
        String name = directory.getFileName().toString();
        List<String> options = new ArrayList<>();

        options.add("-Xmx" + heapMegabytes + "m");
        options.add("-Dtest.transport=" + TestTransport.SELECTED);
        for (String option : OPTIONS.split(" ")) {
            if (!option.isBlank()) {
                options.add(option.replace("%s", name));
            }
        }
        List<String> command = ChildJvm.command(options, ClusterMain.class, directory.toString());
        command.addAll(List.of(startupArgs));
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        jvm = new DrivenJvm(name, process, Optional.empty());
        jvm.ask("ready");
    }

    /** Starts a cluster with static membership and one node per port. */
    static ClusterProcess cluster(Path directory, List<Integer> ports) throws IOException {
        List<String> members = new ArrayList<>();
        for (int i = 0; i < ports.size(); i++) {
            members.add("node" + i + "=localhost:" + ports.get(i));
        }
        return new ClusterProcess(directory, 512, members.toArray(String[]::new));
    }

    String request(String command) throws IOException {
        return jvm.ask(command);
    }

    Load.Stats load(String command) throws IOException {
        return Load.Stats.parse(request(command));
    }

    /** Stops the process gracefully. */
    void stop() throws IOException {
        request("close");
        close();
    }

    /** Kills the process to simulate a crash. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() {
        process.toHandle().destroy(); // Process.destroy() would close stdin, at whose end the JVM halts
        try {
            if (!process.waitFor(60, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
