package io.raftqueue.system.harness;

import io.raftqueue.simulation.FreePorts;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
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
        return add(NodeProcess.start(directory, commandLine));
    }

    public NodeProcess start(String commandLine, Map<String, String> environment, List<String> jvmFlags) {
        return add(NodeProcess.start(directory, commandLine, environment, jvmFlags));
    }

    public NodeProcess start(String commandLine, Launch launch) {
        return add(NodeProcess.start(directory, commandLine, launch));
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
            delete(directory);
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

    public static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
