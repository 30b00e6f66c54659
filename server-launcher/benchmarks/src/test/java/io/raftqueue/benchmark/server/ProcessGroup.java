package io.raftqueue.benchmark.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A group of processes that are killed together with their children. Each logs to a file named after it. */
final class ProcessGroup implements AutoCloseable {
    private final Path directory;
    private final Map<String, String> common;
    private final List<Process> started = new ArrayList<>();

    ProcessGroup(Path directory) throws IOException {
        this(directory, Map.of());
    }

    /** @param common environment variables of all processes */
    ProcessGroup(Path directory, Map<String, String> common) throws IOException {
        this.common = common;
        this.directory = Files.createDirectories(directory);
    }

    Process start(String name, Map<String, String> environment, String... command) throws IOException {
        return start(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log(name).toFile()),
                environment);
    }

    /** Starts a process whose stdout the caller reads, so that only its stderr is logged. */
    Process startPiped(String name, List<String> command) throws IOException {
        return start(new ProcessBuilder(command).redirectError(log(name).toFile()), Map.of());
    }

    Path directory() {
        return directory;
    }

    Path log(String name) {
        return directory.resolve(name + ".log");
    }

    private Process start(ProcessBuilder builder, Map<String, String> environment) throws IOException {
        builder.directory(directory.toFile());
        builder.environment().putAll(common);
        builder.environment().putAll(environment);
        Process process = builder.start();
        started.add(process);
        return process;
    }

    @Override
    public void close() {
        List<ProcessHandle> all = started.stream()
                .flatMap(process -> Stream.concat(Stream.of(process.toHandle()), process.descendants()))
                .toList();
        all.forEach(ProcessHandle::destroyForcibly);
        started.forEach(process -> process.onExit().join());
    }
}
