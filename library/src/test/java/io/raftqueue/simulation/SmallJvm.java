package io.raftqueue.simulation;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs a class of the tests in a JVM of its own that starts quickly. */
public final class SmallJvm {
    private SmallJvm() {}

    /** @param log receives stdout and stderr */
    public static Process start(Class<?> main, Path log, String... arguments) throws IOException {
        return start(List.of(), main, log, List.of(arguments));
    }

    /** Like {@link #start(Class, Path, String...)}, with further options for the JVM. */
    public static Process start(List<String> options, Class<?> main, Path log, List<String> arguments)
            throws IOException {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(options);
        command.add(main.getName());
        command.addAll(arguments);
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }
}
