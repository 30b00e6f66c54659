package io.raftqueue.system.harness;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.simulation.Threads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The packaged jar running as a separate process, which a test can observe, freeze and kill. */
public final class NodeProcess implements AutoCloseable {
    /** Default timeout. What usually takes a second or two can take this long on a busy machine. */
    public static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Warnings that nodes log about peers or their disk when the machine stalls for a few seconds, and notices. */
    private static final Pattern SLOW_MACHINE_WARNING = Pattern.compile(
            ".* (has no contact with|has contact with|receives from|does not serve|is not ready|is ready again|has seen no leader|capacity:|nearly full|has enough space again|has capacity again|still not closed|stalled for|sees a new standby).*");

    private final Process process;
    private final String commandLine;
    private final List<String> out = new CopyOnWriteArrayList<>();
    private final List<String> err = new CopyOnWriteArrayList<>();
    private final List<Thread> readers = new ArrayList<>();
    private final NodeClient client = new NodeClient(TIMEOUT);
    private final Optional<String> endpoint;

    private NodeProcess(Process process, String commandLine, Optional<String> endpoint) {
        this.process = process;
        this.commandLine = commandLine;
        this.endpoint = endpoint;
        read(process.getInputStream(), out);
        read(process.getErrorStream(), err);
    }

    /**
     * Starts a process, which the caller must close.
     *
     * @param commandLine the program's arguments, separated by spaces
     */
    public static NodeProcess start(Path workingDirectory, String commandLine, Launch launch) {
        var command = new ArrayList<>(launch.command());
        if (!commandLine.isBlank()) {
            command.addAll(List.of(commandLine.strip().split(" +")));
        }
        var builder = new ProcessBuilder(command).directory(workingDirectory.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTQUEUE_"));
        if (System.getProperty("test.transport") != null) {
            builder.environment().put("RAFTQUEUE_TRANSPORT", System.getProperty("test.transport"));
        }
        builder.environment().putAll(launch.environment());
        try {
            return new NodeProcess(builder.start(), commandLine, launch.endpoint());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void read(InputStream stream, List<String> lines) {
        readers.add(Threads.startDaemon(() -> {
            try (var text = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
                for (String line = text.readLine(); line != null; line = text.readLine()) {
                    lines.add(line);
                }
            } catch (IOException e) {
                lines.add("(" + e.getMessage() + ")");
            }
        }));
    }

    public List<String> out() {
        return out;
    }

    public List<String> err() {
        return err;
    }

    /** Returns the lines of stderr, except audit lines and warnings caused only by a slow machine. */
    public List<String> warnings() {
        return err.stream()
                .filter(line -> !SLOW_MACHINE_WARNING.matcher(line).matches())
                .filter(line -> !line.contains(" AUDIT ")) // records client actions, not problems
                .toList();
    }

    public long pid() {
        return process.pid();
    }

    /** Returns what each open descriptor refers to, such as a path or {@code socket:[inode]}. Linux only. */
    public List<String> openFiles() throws IOException {
        List<String> open = new ArrayList<>();
        try (Stream<Path> descriptors = Files.list(Path.of("/proc", Long.toString(pid()), "fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    open.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException closed) {
                    // a connection or file that was closed since the listing
                }
            }
        }
        return open;
    }

    /** Returns a number from the process's status in /proc, such as {@code Threads} or {@code VmRSS}. Linux only. */
    public long procStatus(String field) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(pid()), "status")).stream()
                .filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the bytes of live heap. The class histogram forces a full collection first. */
    public long liveHeap() throws IOException {
        String histogram = SystemCommand.run(ChildJvm.tool("jcmd"), Long.toString(pid()), "GC.class_histogram");
        String total = histogram
                .lines()
                .filter(line -> line.startsWith("Total"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(total.strip().split(" +")[2]);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Waits for a line of stdout that fully matches the regular expression. */
    public NodeProcess awaitLine(String regex) {
        Pattern pattern = Pattern.compile(regex);
        eventually(regex).pollInterval(Duration.ofMillis(10)).until(() -> {
            if (!process.isAlive() && !anyMatches(pattern)) {
                awaitExit(); // the line may still be in the pipe
                if (!anyMatches(pattern)) {
                    throw new AssertionError("exited before it printed '" + regex + "': " + this);
                }
            }
            return anyMatches(pattern);
        });
        return this;
    }

    private boolean anyMatches(Pattern pattern) {
        return out.stream().anyMatch(line -> pattern.matcher(line).matches());
    }

    /** Waits until the node reports that it leads. */
    public NodeProcess awaitLeadership() {
        return awaitLine(flag("-id=").orElseThrow() + " is leader of cluster .*");
    }

    /** Waits for a line of stderr that contains the text. */
    public void awaitError(String text) {
        eventually(text).until(() -> err.stream().anyMatch(line -> line.contains(text)));
    }

    public void awaitReady() {
        eventually("ready: " + commandLine)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> get("/readyz").status() == 200);
    }

    public void awaitVoters(int voters) {
        eventually(voters + " voters").until(() -> voters() == voters);
    }

    /** Waits for the exit code 0, and returns the lines of stdout. */
    public List<String> succeeds() throws InterruptedException {
        assertThat(awaitExit()).as(this::toString).isZero();
        return out;
    }

    /** Waits for the exit code 1, and returns the lines of stderr. */
    public List<String> fails() throws InterruptedException {
        assertThat(awaitExit()).as(this::toString).isEqualTo(1);
        return err;
    }

    public int awaitExit() throws InterruptedException {
        return awaitExit(TIMEOUT);
    }

    /** Waits until the process has exited and all its output has been read. */
    public int awaitExit(Duration atMost) throws InterruptedException {
        assertThat(process.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS))
                .as("exited within %s: %s", atMost, this)
                .isTrue();
        for (Thread reader : readers) {
            reader.join(TIMEOUT.toMillis());
        }
        return process.exitValue();
    }

    /** Sends SIGTERM and returns the exit code. */
    public int terminate() throws InterruptedException {
        return terminate(TIMEOUT);
    }

    public int terminate(Duration atMost) throws InterruptedException {
        process.toHandle().destroy(); // Process.destroy() would close the output while it is being read
        return awaitExit(atMost);
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    /** Suspends the process with SIGSTOP. */
    public void freeze() throws IOException, InterruptedException {
        signal("-STOP");
    }

    /** Resumes the process with SIGCONT. */
    public void thaw() throws IOException, InterruptedException {
        signal("-CONT");
    }

    /** Sends SIGHUP, like a closing terminal, and returns the exit code. */
    public int hangUp() throws IOException, InterruptedException {
        assumeFalse(ignores(1), "a job under nohup ignores SIGHUP, and so do the processes it starts");
        signal("-HUP");
        return awaitExit();
    }

    /** Sends SIGINT, like Ctrl-C, and returns the exit code. */
    public int interrupt() throws IOException, InterruptedException {
        assumeFalse(ignores(2), "a job in the background ignores SIGINT, and so do the processes it starts");
        signal("-INT");
        return awaitExit();
    }

    /** Checks the mask of ignored signals, if the OS exposes it. */
    private static boolean ignores(int signal) throws IOException {
        Path status = Path.of("/proc/self/status");
        return Files.isReadable(status)
                && Files.readAllLines(status).stream()
                        .filter(line -> line.startsWith("SigIgn:"))
                        .anyMatch(line ->
                                (Long.parseUnsignedLong(line.substring(7).strip(), 16) >>> (signal - 1) & 1) != 0);
    }

    private void signal(String signal) throws IOException {
        SystemCommand.run("kill", signal, Long.toString(pid()));
    }

    /** Returns the address at which this JVM reaches the HTTP API. */
    public HostPort http() {
        String address = endpoint.or(() -> flag("-haddr=")).orElse("localhost:3000");
        return HostPort.parse(address, HostPort.Use.CONNECT);
    }

    public String raftAddress() {
        return flag("-raddr=").orElseThrow();
    }

    private Optional<String> flag(String prefix) {
        return List.of(commandLine.split(" +")).stream()
                .filter(word -> word.startsWith(prefix))
                .map(word -> word.substring(prefix.length()))
                .findFirst();
    }

    public Response get(String path) throws IOException, InterruptedException {
        return client.get(http(), path);
    }

    public Response post(String path, String body) throws IOException, InterruptedException {
        return client.post(http(), path, body);
    }

    public Response delete(String path) throws IOException, InterruptedException {
        return client.delete(http(), path);
    }

    /** Sends a comment through the API of the original Go program. */
    public Response send(String content) throws IOException, InterruptedException {
        return post("/send", ProcessCluster.comment(content));
    }

    public void snapshot() throws IOException, InterruptedException {
        assertStatus(204, post("/snapshot", ""));
    }

    public static void assertStatus(int expected, Response response) {
        assertThat(response.status()).as("%s", response).isEqualTo(expected);
    }

    /** Returns the number of voters in the node's configuration, or 0 if the node does not respond. */
    public int voters() throws InterruptedException {
        return ClusterStats.voters(stats());
    }

    /** Returns one field of GET /stats, or an empty string if the node does not respond. */
    public String stat(String key) throws InterruptedException {
        return stats().path(key).asText("");
    }

    /** Returns the response to GET /stats, or a missing node if the node does not respond. */
    JsonNode stats() throws InterruptedException {
        try {
            return get("/stats").json();
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    /** Returns the command line and all output, for failure reports. */
    @Override
    public String toString() {
        var text = new StringBuilder("queue ").append(commandLine);
        text.append(process.isAlive() ? " (running)" : " (exit code " + process.exitValue() + ")");
        out.forEach(line -> text.append("\n  | ").append(line));
        err.forEach(line -> text.append("\n  ! ").append(line));
        return text.toString();
    }

    /** Kills the process if it is still running, and the processes that it started. */
    @Override
    public void close() {
        ProcessGroup.kill(process);
    }
}
