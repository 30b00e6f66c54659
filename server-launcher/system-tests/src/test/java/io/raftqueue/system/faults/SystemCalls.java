package io.raftqueue.system.faults;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Uses {@code strace} to record a process's write, fsync, rename and unlink calls in order. */
public final class SystemCalls implements Closeable {
    private static final String TRACED =
            "trace=write,writev,pwrite64,sendto,sendmsg,fsync,fdatasync,rename,renameat,renameat2,unlink,unlinkat";

    /** The number of bytes captured of each write. */
    private static final int CAPTURED_BYTES = 20_000;

    private static final Pattern COMPLETE = Pattern.compile("(\\d+) +(\\w+)\\((.*)\\) += (-?\\d+).*");
    private static final Pattern UNFINISHED = Pattern.compile("(\\d+) +(\\w+)\\((.*) <unfinished \\.\\.\\.>");
    private static final Pattern RESUMED = Pattern.compile("(\\d+) +<\\.\\.\\. (\\w+) resumed>(.*)\\) += (-?\\d+).*");
    private static final Pattern FILE = Pattern.compile("^[^<\"]*<([^>]*)>");
    private static final Pattern TEXT = Pattern.compile("\"([^\"]*)\"");

    /**
     * One system call. Its start and end are line numbers in the trace, so a call that ended before another started
     * happened before it.
     *
     * @param file the file or socket of its first argument; empty if there is none
     * @param texts the written data or path names, one byte per char
     */
    public record Call(String name, String file, List<String> texts, int startLine, int endLine, long result) {
        public boolean isOn(String fileName) {
            return file.substring(file.lastIndexOf('/') + 1).matches(fileName);
        }

        public boolean isSocket() {
            return file.startsWith("socket:") || file.startsWith("TCP");
        }

        public boolean isForce() {
            return name.equals("fsync") || name.equals("fdatasync");
        }

        /** Returns the bytes written to a socket or file. */
        public byte[] bytes() {
            return String.join("", texts).getBytes(StandardCharsets.ISO_8859_1);
        }

        @Override
        public String toString() {
            return "%s(%s%s) = %d in lines %d to %d"
                    .formatted(name, file, isSocket() ? "" : names(), result, startLine, endLine);
        }

        private String names() {
            return name.contains("write") ? "" : String.join(", ", texts);
        }
    }

    private final Process strace;
    private final Path trace;

    private SystemCalls(Process strace, Path trace) {
        this.strace = strace;
        this.trace = trace;
    }

    /** Whether strace is installed and may attach to another process, tested on an idle one. */
    public static boolean isAvailable() {
        try {
            Process idle = new ProcessBuilder("sleep", "60").start();
            try {
                Path trace = Files.createTempFile("strace-", "");
                try (SystemCalls watched = of(idle.pid(), trace)) {
                    watched.stop();
                    return true;
                } finally {
                    Files.delete(trace);
                }
            } finally {
                idle.destroyForcibly().waitFor();
            }
        } catch (IOException notAllowed) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Starts tracing the process and returns once strace has attached. */
    public static SystemCalls of(long pid, Path trace) throws IOException, InterruptedException {
        Process strace = new ProcessBuilder(
                        "strace",
                        "-f",
                        "-y",
                        "-xx",
                        "-s",
                        Integer.toString(CAPTURED_BYTES),
                        "-e",
                        TRACED,
                        "-o",
                        trace.toString(),
                        "-p",
                        Long.toString(pid))
                .redirectErrorStream(true)
                .start();
        // "Process 123 attached": one line for all threads of the process.
        String firstLine = strace.inputReader(StandardCharsets.UTF_8).readLine();
        if (firstLine == null || !firstLine.contains("attached")) {
            strace.destroyForcibly().waitFor();
            throw new IOException("strace: " + firstLine);
        }
        return new SystemCalls(strace, trace);
    }

    /** Stops tracing and returns the recorded calls. */
    public List<Call> stop() throws IOException, InterruptedException {
        strace.destroy();
        if (!strace.waitFor(30, TimeUnit.SECONDS)) {
            throw new IOException("strace did not exit");
        }
        return parse(Files.readAllLines(trace, StandardCharsets.ISO_8859_1));
    }

    private static List<Call> parse(List<String> lines) {
        var calls = new ArrayList<Call>();
        Map<String, Matcher> pending = new HashMap<>();
        Map<String, Integer> pendingSince = new HashMap<>();
        for (int i = 0; i < lines.size(); i++) {
            Matcher complete = COMPLETE.matcher(lines.get(i));
            Matcher unfinished = UNFINISHED.matcher(lines.get(i));
            Matcher resumed = RESUMED.matcher(lines.get(i));
            if (unfinished.matches()) {
                pending.put(unfinished.group(1), unfinished);
                pendingSince.put(unfinished.group(1), i);
            } else if (resumed.matches()) {
                Matcher first = pending.remove(resumed.group(1));
                if (first != null) {
                    String arguments = first.group(3) + resumed.group(3);
                    calls.add(
                            call(resumed.group(2), arguments, pendingSince.get(resumed.group(1)), i, resumed.group(4)));
                }
            } else if (complete.matches()) {
                calls.add(call(complete.group(2), complete.group(3), i, i, complete.group(4)));
            }
        }
        return calls;
    }

    private static Call call(String name, String arguments, int startLine, int endLine, String result) {
        Matcher file = FILE.matcher(arguments);
        var texts = new ArrayList<String>();
        for (Matcher text = TEXT.matcher(arguments); text.find(); ) {
            texts.add(decode(text.group(1)));
        }
        String path = file.find() ? decode(file.group(1)) : "";
        return new Call(name, path, List.copyOf(texts), startLine, endLine, Long.parseLong(result));
    }

    /** Decodes a string that strace printed as {@code \x61\x62}. */
    private static String decode(String hex) {
        if (!hex.startsWith("\\x")) {
            return hex;
        }
        return new String(HexFormat.of().parseHex(hex.replace("\\x", "")), StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        strace.destroyForcibly();
    }
}
