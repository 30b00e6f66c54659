package io.raftqueue.simulation;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/** Runs other programs: short commands to completion, and servers in the background. */
public final class SystemCommand {
    public static final boolean ROOT = "root".equals(System.getProperty("user.name"));

    private SystemCommand() {}

    public static String run(String... command) throws IOException {
        return run(List.of(command));
    }

    public static String run(List<String> command) throws IOException {
        return run(command, "");
    }

    /**
     * Runs the command and returns its output.
     *
     * @throws IOException if the command does not exist or exits with a non-zero code; the message includes its output
     */
    public static String run(List<String> command, String input) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        int status;
        try {
            status = process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while " + String.join(" ", command), e);
        }
        if (status != 0) {
            throw new IOException(String.join(" ", command) + " " + input.strip() + ": " + output);
        }
        return output;
    }

    /** Runs a program that must succeed, with its stdout and stderr in the log. */
    public static void run(ProcessBuilder program, Path log) throws IOException, InterruptedException {
        if (start(program, log).waitFor() != 0) {
            throw new IOException(program.command() + " failed: " + Files.readString(log));
        }
    }

    /** Starts a program whose stdout and stderr go to the log. */
    public static Process start(ProcessBuilder program, Path log) throws IOException {
        return program.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    /** Starts a server, and returns once the probe can connect to it. Kills the server if that never happens. */
    public static Process startServer(ProcessBuilder program, Path log, Callable<AutoCloseable> probe)
            throws IOException {
        Process server = start(program, log);
        try {
            await().atMost(Duration.ofMinutes(3))
                    .ignoreExceptions()
                    .failFast("it has exited", () -> !server.isAlive())
                    .untilAsserted(() -> probe.call().close());
            return server;
        } catch (Exception e) { // includes an interrupt, which Awaitility throws undeclared
            server.destroyForcibly();
            throw new IOException(program.command() + " did not start: " + Files.readString(log), e);
        }
    }
}
