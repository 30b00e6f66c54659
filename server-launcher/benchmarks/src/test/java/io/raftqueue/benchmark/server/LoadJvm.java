package io.raftqueue.benchmark.server;

import io.raftqueue.simulation.ChildJvm;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A JVM with 512 MB in which an embedded system and its load run together. It answers each line of stdin with a line of stdout.
 * The class path is that of the tests behind a {@code queue.jar}, and nothing is logged.
 */
final class LoadJvm {
    /** The side that runs in the JVM. */
    interface Responder {
        Object respondTo(String request) throws Exception;
    }

    private final String name;
    private final Path log;
    private final Process process;

    /** @param options JVM options; the {@code benchmark.*} properties are passed on anyway */
    LoadJvm(ProcessGroup group, String name, Path jar, List<String> options, Class<?> main, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                ChildJvm.JAVA,
                "-Xmx512m",
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-Djdk.net.hosts.file=" + writeHosts(group.directory()),
                "-cp",
                jar + File.pathSeparator + System.getProperty("java.class.path")));
        System.getProperties().stringPropertyNames().stream()
                .filter(property -> property.startsWith("benchmark."))
                .forEach(property -> command.add("-D" + property + "=" + System.getProperty(property)));
        command.addAll(options);
        command.add(main.getName());
        command.addAll(List.of(arguments));
        this.name = name;
        log = group.log(name);
        process = group.startPiped(name, command);
    }

    static Path shippedJar() {
        return Path.of(System.getProperty("queue.jar"));
    }

    /** Replaces DNS, so that no system waits for it while it starts. */
    private static Path writeHosts(Path directory) throws IOException {
        Path hosts = directory.resolve("hosts");
        return Files.exists(hosts)
                ? hosts
                : Files.writeString(
                        hosts, "127.0.0.1 localhost " + Files.readString(Path.of("/proc/sys/kernel/hostname")));
    }

    /** Sends the words as one request, and waits for the response. */
    String ask(Object... words) throws IOException {
        String request = Stream.of(words).map(String::valueOf).collect(Collectors.joining(" "));
        process.outputWriter().append(request).append('\n').flush();
        String response = process.inputReader().readLine();
        if (response == null) {
            throw new IOException(name + " failed at \"" + request + "\":\n" + Files.readString(log));
        }
        return response;
    }

    long[] askForNumbers(Object... words) throws IOException {
        return Stream.of(ask(words).split(" ")).mapToLong(Long::parseLong).toArray();
    }

    long pid() {
        return process.pid();
    }

    /** Runs in the JVM: starts the system and answers requests. Halts at the end of stdin or when any thread fails. */
    static void serve(Callable<Responder> startup) throws Exception {
        PrintStream responses = System.out;
        System.setOut(System.err);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> halt(failure));
        Responder responder = startup.call();
        var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String request = requests.readLine(); request != null; request = requests.readLine()) {
            responses.println(responder.respondTo(request));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Runs in the JVM: fails the current request, also from a callback whose exception the system would swallow. */
    static void halt(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
