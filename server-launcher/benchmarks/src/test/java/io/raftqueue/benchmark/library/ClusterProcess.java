package io.raftqueue.benchmark.library;

import io.raftqueue.benchmark.Load;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs {@link ClusterMain} in a separate JVM, by default with 512 MB, and sends it commands. Its other output is printed. */
final class ClusterProcess implements AutoCloseable {
    private final Process process;
    private final DrivenJvm jvm;

    /** Returns once the members in {@code startupArgs}, the arguments for {@link ClusterMain}, are ready. */
    ClusterProcess(Path directory, int heapMegabytes, String... startupArgs) throws IOException {
        List<String> options = List.of("-Xmx" + heapMegabytes + "m", "-Dtest.transport=" + TestTransport.SELECTED);
        List<String> command = ChildJvm.command(options, ClusterMain.class, directory.toString());
        command.addAll(List.of(startupArgs));
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        jvm = new DrivenJvm(directory.getFileName().toString(), process, Optional.empty());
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

    /** Kills the process, as in a crash. */
    @Override
    public void close() {
        ProcessGroup.kill(process);
    }
}
