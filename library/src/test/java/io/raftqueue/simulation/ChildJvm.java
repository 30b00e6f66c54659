package io.raftqueue.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The outcome of a main class of the tests that ran in a JVM of its own, such as one with a small heap.
 *
 * @param output stdout and stderr
 */
public record ChildJvm(int exitCode, String output) {
    private static final long TIMEOUT_SECONDS = 120;

    /** Runs the class with the directory as its argument, and waits until it exits. */
    public static ChildJvm run(Class<?> main, Path directory, List<String> jvmFlags)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-XX:TieredStopAtLevel=1");
        command.addAll(jvmFlags);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName(), directory.toString()));
        Path output = Files.createTempFile(directory, "child", ".txt");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new AssertionError(main.getName() + " did not exit: " + Files.readString(output));
            }
            return new ChildJvm(process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
