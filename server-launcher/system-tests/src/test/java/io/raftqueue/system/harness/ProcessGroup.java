package io.raftqueue.system.harness;

import java.io.Closeable;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Programs other than nodes of the harness, which share a working directory and are killed together with their children. */
public final class ProcessGroup implements Closeable {
    private final Path directory;
    private final Map<String, String> common;
    private final List<Process> started = new ArrayList<>();

    public ProcessGroup(Path directory) throws IOException {
        this(directory, Map.of());
    }

    /** @param common environment variables of all processes */
    public ProcessGroup(Path directory, Map<String, String> common) throws IOException {
        this.common = common;
        this.directory = Files.createDirectories(directory);
    }

    /** Starts a process that appends its stdout and stderr to the {@link #log} of this name. */
    public Process start(String name, Map<String, String> environment, String... command) throws IOException {
        var builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log(name).toFile()));
        builder.environment().putAll(environment);
        return start(builder);
    }

    public Process start(ProcessBuilder builder) throws IOException {
        builder.environment().putAll(common);
        Process process = builder.directory(directory.toFile()).start();
        started.add(process);
        return process;
    }

    public Path directory() {
        return directory;
    }

    public Path log(String name) {
        return directory.resolve(name + ".log");
    }

    /** Kills the process and its descendants, and waits until it has exited. */
    public static void kill(Process process) {
        List<ProcessHandle> children = process.descendants().toList();
        process.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }

    /** Kills all processes. More may be started afterwards. */
    @Override
    public void close() {
        started.forEach(ProcessGroup::kill);
        started.clear();
    }
}
