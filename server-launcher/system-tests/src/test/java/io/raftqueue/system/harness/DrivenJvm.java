package io.raftqueue.system.harness;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A JVM that a test drives: its program calls {@link #serve}, and responds to each line of stdin with a line of stdout. */
public final class DrivenJvm {
    /** Tells responses from what the JVM itself prints. */
    private static final String RESPONSE = "= ";

    /** The side that runs in the JVM. */
    public interface Responder {
        Object respondTo(String request) throws Exception;
    }

    private final String name;
    private final Process process;
    private final Optional<Path> log;

    /** @param log the file with its stderr, if that is not this JVM's */
    public DrivenJvm(String name, Process process, Optional<Path> log) {
        this.name = name;
        this.process = process;
        this.log = log;
    }

    /** Sends the words as one request, and waits for the response. Other output is printed. */
    public String ask(Object... words) throws IOException {
        String request = Stream.of(words).map(String::valueOf).collect(Collectors.joining(" "));
        process.outputWriter().append(request).append('\n').flush();
        for (String line = process.inputReader().readLine();
                line != null;
                line = process.inputReader().readLine()) {
            if (line.startsWith(RESPONSE)) {
                return line.substring(RESPONSE.length());
            }
            System.out.println(name + ": " + line);
        }
        throw new IOException(
                name + " failed at \"" + request + "\"\n" + (log.isPresent() ? Files.readString(log.get()) : ""));
    }

    public long[] askForNumbers(Object... words) throws IOException {
        return Stream.of(ask(words).split(" ")).mapToLong(Long::parseLong).toArray();
    }

    public long pid() {
        return process.pid();
    }

    /** Runs in the JVM: starts the system and answers requests. Halts at the end of stdin or when any thread fails. */
    public static void serve(Callable<Responder> startup) throws Exception {
        PrintStream responses = System.out;
        System.setOut(System.err);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> halt(failure));
        Responder responder = startup.call();
        var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String request = requests.readLine(); request != null; request = requests.readLine()) {
            responses.println(RESPONSE + responder.respondTo(request));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Runs in the JVM: fails the current request, also from a callback whose exception the system would swallow. */
    public static void halt(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
