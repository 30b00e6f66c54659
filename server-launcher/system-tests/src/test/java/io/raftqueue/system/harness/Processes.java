package io.raftqueue.system.harness;

import static io.raftqueue.system.harness.Waits.eventually;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestFiles;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Manages the processes of one test. Provides a working directory and free ports, prints the processes' output if the
 * test fails, and cleans up afterwards.
 */
public final class Processes implements BeforeEachCallback, AfterEachCallback {
    private final List<NodeProcess> started = new ArrayList<>();
    private final List<Closeable> resources = new ArrayList<>();
    private final Thread onExit = new Thread(this::cleanUpOnExit, "processes-exit");

    /** Null if the test failed before {@link #beforeEach}; JUnit calls {@link #afterEach} all the same. */
    private Path directory;

    /** For use outside of JUnit's lifecycle: the caller invokes {@link #cleanUp}, which deletes the directory. */
    public static Processes in(Path directory) throws IOException {
        var processes = new Processes();
        processes.directory = Files.createDirectories(directory);
        return processes;
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        directory = Files.createTempDirectory("queue-it-");
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    /** The working directory of every process of this test. */
    public Path directory() {
        return directory;
    }

    public NodeProcess start(String commandLine) {
        return start(commandLine, Launch.plain());
    }

    public NodeProcess start(String commandLine, Map<String, String> environment, List<String> jvmFlags) {
        return start(commandLine, Launch.plain().with(environment).withJvmFlags(jvmFlags));
    }

    public NodeProcess start(String commandLine, Launch launch) {
        return add(NodeProcess.start(directory, commandLine, launch));
    }

    /** Runs a command that must succeed, and returns the lines of its stdout. */
    public List<String> run(String commandLine) throws InterruptedException {
        return run(commandLine, Launch.plain());
    }

    public List<String> run(String commandLine, Launch launch) throws InterruptedException {
        return start(commandLine, launch).succeeds();
    }

    /** Starts a node on free ports, with these further flags. */
    public NodeProcess startNode(String id, String flags) {
        return start(NodeSpec.onFreePorts(id).flags() + " " + flags);
    }

    /** Starts node01 as a cluster of its own, in {@code tmp/node01}, and waits until it leads. */
    public NodeProcess startSingleNode() {
        return startSingleNode(Launch.plain());
    }

    public NodeProcess startSingleNode(Launch launch) {
        return start("-leader " + NodeSpec.onFreePorts("node01").flags(), launch)
                .awaitLeadership();
    }

    /** Starts a cluster of one node on a directory that {@code queue restore} has written, and waits until it leads. */
    public NodeProcess startRestored(String restoredDirectory) {
        NodeSpec spec = NodeSpec.onFreePorts("new01", restoredDirectory);
        NodeProcess node = start(spec.flagsAmong(List.of(spec)));
        eventually().until(() -> node.stat("leader").equals(spec.id()));
        return node;
    }

    private synchronized NodeProcess add(NodeProcess process) {
        started.add(process);
        return process;
    }

    /** Returns an unused loopback port, a different one on each call. */
    public int freePort() {
        return FreePorts.one();
    }

    /** Runs curl in the directory and returns the status followed by the body. */
    public static String curl(Path directory, Stream<String> arguments) throws IOException, InterruptedException {
        Process curl = new ProcessBuilder(Stream.concat(Stream.of("curl", "-sS", "-w", "\n%{http_code}"), arguments)
                        .toList())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String printed = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        curl.waitFor();
        int end = printed.lastIndexOf('\n');
        return printed.substring(end + 1) + " " + printed.substring(0, end);
    }

    /** Registers a resource to close after the processes have exited and before their working directory is deleted. */
    public <T extends Closeable> T register(T resource) {
        resources.add(resource);
        return resource;
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        if (context.getExecutionException().isPresent()) {
            System.err.println("Output of the processes of " + context.getDisplayName() + ":");
            started.forEach(System.err::println);
        }
        cleanUp();
        Runtime.getRuntime().removeShutdownHook(onExit);
    }

    /** Kills the processes, closes the registered resources and deletes the working directory. */
    public synchronized void cleanUp() throws IOException {
        started.forEach(NodeProcess::close);
        for (Closeable resource : resources) {
            resource.close();
        }
        if (directory != null) {
            TestFiles.delete(directory);
        }
    }

    /** Also cleans up after an interrupted test. */
    private void cleanUpOnExit() {
        try {
            cleanUp();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the bytes in a file or below a directory. A file that is deleted meanwhile counts as empty. */
    public static long sizeOf(Path path) {
        File[] children = path.toFile().listFiles();
        return children == null
                ? path.toFile().length()
                : Stream.of(children).mapToLong(child -> sizeOf(child.toPath())).sum();
    }
}
