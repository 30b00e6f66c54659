package io.raftqueue.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The outcome of a JVM that a test ran, and the ways to start one.
 *
 * @param output stdout and stderr
 */
public record ChildJvm(int exitCode, String output) {
    public static final String JAVA = tool("java");

    /** The optimizing compiler only costs a short-lived JVM time. */
    public static final String QUICK_JIT = "-XX:TieredStopAtLevel=1";

    private static final long TIMEOUT_SECONDS = 120;

    /** Returns the path of a program of this JDK. */
    public static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /** Returns a modifiable command that runs a main class on this JVM's class path. */
    public static List<String> command(List<String> options, Class<?> main, String... arguments) {
        var command = new ArrayList<>(List.of(JAVA, "-cp", System.getProperty("java.class.path")));
        command.addAll(options);
        command.add(main.getName());
        command.addAll(List.of(arguments));
        return command;
    }

    /** Returns a builder for a short-lived JVM. */
    public static ProcessBuilder of(Class<?> main, String... arguments) {
        return new ProcessBuilder(command(List.of(QUICK_JIT), main, arguments));
    }

    /** Starts a JVM with a heap of 256 MB, whose stdout and stderr go to the log. */
    public static Process startSmall(Class<?> main, Path log, String... arguments) throws IOException {
        return startSmall(List.of(), main, log, List.of(arguments));
    }

    public static Process startSmall(List<String> options, Class<?> main, Path log, List<String> arguments)
            throws IOException {
        var all = new ArrayList<>(List.of(QUICK_JIT, "-XX:+UseSerialGC", "-Xmx256m"));
        all.addAll(options);
        return SystemCommand.start(new ProcessBuilder(command(all, main, arguments.toArray(String[]::new))), log);
    }

    /** Runs the class with the directory as its argument, and waits until it exits. */
    public static ChildJvm run(Class<?> main, Path directory, List<String> jvmFlags)
            throws IOException, InterruptedException {
        var options = new ArrayList<>(List.of(QUICK_JIT));
        options.addAll(jvmFlags);
        return run(command(options, main, directory.toString()), directory);
    }

    /** Runs the command until it exits, with its output in a file in the directory. */
    public static ChildJvm run(List<String> command, Path directory) throws IOException, InterruptedException {
        Path output = Files.createTempFile(directory, "child", ".txt");
        Process process = SystemCommand.start(new ProcessBuilder(command), output);
        try {
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new AssertionError("the JVM did not exit: " + Files.readString(output));
            }
            return new ChildJvm(process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
