package io.raftqueue.server.client.work;

import io.raftqueue.server.client.terminal.Signals;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The watcher of {@link ChildProcesses} on Windows, which has no POSIX shell, no process groups and no signal that asks
 * a process to stop. It reads the same lines as the shell script, and ends a process and its descendants at once.
 */
final class ProcessWatcher {
    private ProcessWatcher() {}

    /** Returns the command that runs it in a small JVM. */
    static ProcessBuilder command() {
        var builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx16m",
                "-Xint",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                ProcessWatcher.class.getName());
        // These are meant for the user's command, and may name its JMX port or its agents.
        List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS").forEach(builder.environment()::remove);
        return builder;
    }

    public static void main(String[] arguments) throws IOException {
        Signals.onSignal(signal -> {}); // Ctrl-C reaches every process of the console
        Map<Long, ProcessHandle> children = new HashMap<>();
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        try {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", 2);
                long pid = Long.parseLong(words[1]);
                switch (words[0]) {
                    case "begin" -> ProcessHandle.of(pid).ifPresent(child -> children.put(pid, child));
                    case "end" -> children.remove(pid);
                    default -> {
                        ProcessHandle child = children.get(pid);
                        if (child != null) {
                            destroyTree(child);
                        }
                    }
                }
            }
        } finally {
            children.values().forEach(ProcessWatcher::destroyTree);
        }
    }

    /** Ends the parent first, so that a script does not go on with its next command. */
    private static void destroyTree(ProcessHandle root) {
        List<ProcessHandle> descendants = root.descendants().toList();
        root.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }
}
