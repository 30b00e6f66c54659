package io.raftqueue.benchmark.library;

import io.raftqueue.benchmark.Load;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.ChildJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@link ClusterMain} in a separate JVM, by default with 512 MB, and sends it commands. Its other output is printed.
 * {@code -Dbenchmark.jvm="..."} passes JVM options, with {@code %s} replaced by the directory name.
 */
final class ClusterProcess implements AutoCloseable {
    private static final String OPTIONS = System.getProperty("benchmark.jvm", "");

    private final Process process;
    private final PrintStream to;
    private final BufferedReader from;
    private final String name;

    /**
     * @param startupArgs the arguments for {@link ClusterMain}
     */
    ClusterProcess(Path directory, String... startupArgs) throws IOException {
        this(directory, 512, startupArgs);
    }

    ClusterProcess(Path directory, int heapMegabytes, String... startupArgs) throws IOException {
        name = directory.getFileName().toString();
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
        to = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
        from = process.inputReader();
    }

    /** Starts a cluster with static membership and one node per port. */
    static ClusterProcess cluster(Path directory, List<Integer> ports) throws IOException {
        List<String> members = new ArrayList<>();
        for (int i = 0; i < ports.size(); i++) {
            members.add("node" + i + "=localhost:" + ports.get(i));
        }
        return new ClusterProcess(directory, members.toArray(String[]::new));
    }

    /** Waits for the response to the last command, or for {@code ready} after startup. */
    String readResponse() throws IOException {
        String line;
        while ((line = from.readLine()) != null) {
            if (line.startsWith("= ")) {
                return line.substring(2);
            }
            System.out.println(name + ": " + line);
        }
        throw new IOException("the JVM of " + name + " has exited");
    }

    void sendCommand(String command) {
        to.println(command);
    }

    String request(String command) throws IOException {
        sendCommand(command);
        return readResponse();
    }

    Load.Stats load(String command) throws IOException {
        return Load.Stats.parse(request(command));
    }

    /** Stops the process gracefully. */
    void stop() throws IOException {
        request("quit");
        close();
    }

    /** Kills the process to simulate a crash. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() {
        process.destroy();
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
