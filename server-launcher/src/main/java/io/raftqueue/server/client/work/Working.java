package io.raftqueue.server.client.work;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.messages.Received;
import io.raftqueue.server.client.terminal.Output;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** A child process that handles one message. It gets the body on stdin and the metadata in its environment. */
final class Working {
    /** The length of an error that a node stores. */
    private static final int ERROR = 1_000;

    private static final int REJECTED = 100;

    /** The exit codes that shells and similar launchers use for "not executable" and "not found". */
    private static final Set<Integer> NOT_RUN = Set.of(126, 127);

    private static final long LAST_WORDS_MILLIS = 500;

    final Received message;
    private final Process process;
    private final Thread listener;
    private final Thread printer;

    @GuardedBy("this")
    private final byte[] end = new byte[ERROR];

    @GuardedBy("this")
    private long written;

    /** Why this program terminated the process; empty if it did not. */
    private volatile String ended = "";

    private volatile boolean atOnce;

    private volatile boolean printing;
    private volatile boolean unheard;
    private volatile String notRun = "";

    private Working(Received message, Process process) {
        this.message = message;
        this.process = process;
        this.listener = new Thread(this::listen, "stderr of " + message.id());
        listener.setDaemon(true);
        listener.start();
        this.printer = new Thread(this::print, "stdout of " + message.id());
        printer.setDaemon(true);
        printer.start();
    }

    static Working start(Children children, List<String> command, String queue, Received message) throws IOException {
        var builder = new ProcessBuilder(children.inOwnSession(command));
        if (!Output.isFollowed()) {
            builder.redirectOutput(ProcessBuilder.Redirect.INHERIT);
        }
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("MESSAGE_"));
        environment.put("MESSAGE_QUEUE", queue);
        environment.put("MESSAGE_ID", message.id());
        environment.put("MESSAGE_DELIVERIES", message.text("deliveryCount"));
        environment.put("MESSAGE_SENT_AT", message.text("sentAt"));
        environment.put("MESSAGE_CONTENT_TYPE", message.contentType());
        put(environment, "MESSAGE_KEY", message.text("key"));
        put(environment, "MESSAGE_GROUP", message.text("group"));
        message.headers()
                .forEach((name, value) -> put(
                        environment,
                        "MESSAGE_HEADER_" + name.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_"),
                        value));
        return new Working(message, children.start(builder));
    }

    private static void put(Map<String, String> environment, String name, String value) {
        if (!value.isEmpty()) {
            environment.put(name, value.replace("\0", "")); // NUL would terminate the variable
        }
    }

    Process process() {
        return process;
    }

    /** Records why the process is being terminated. */
    void ended(String why, boolean againAtOnce) {
        ended = why;
        atOnce = againAtOnce;
    }

    /** Whether the reader of stdout has closed the pipe. */
    boolean isUnheard() {
        return unheard;
    }

    /** Returns why the program could not be executed, judging by its exit code; empty if it ran. */
    String notRun() {
        return notRun;
    }

    boolean isEnded() {
        return !ended.isEmpty();
    }

    /** Waits for the process to exit, and returns how to settle its message, as the last path segment with a query. */
    String outcome() throws InterruptedException {
        try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(message.bytes());
        } catch (IOException e) {
            // The process did not read all of its input.
        }
        int code = process.waitFor();
        do {
            printer.join(4 * LAST_WORDS_MILLIS); // its background processes may keep stdout and stderr open
        } while (printing);
        listener.join(LAST_WORDS_MILLIS);
        if (unheard) {
            return "release";
        }
        if (code == 0) {
            return "ack";
        }
        String words = words();
        if (code == REJECTED) {
            return "reject" + (words.isEmpty() ? "" : "?reason=" + ClusterClient.encoded(words));
        }
        String how = ended.isEmpty() ? code > 128 ? "killed by signal " + (code - 128) : "exit code " + code : ended;
        String error = words.isEmpty() ? how : how + ": " + words;
        notRun = NOT_RUN.contains(code) ? error : "";
        return "nack?error=" + ClusterClient.encoded(error) + (atOnce ? "&delay=0" : "");
    }

    /**
     * Copies the process's stdout to a pipe. If the reader has closed that pipe, the process gets SIGPIPE, as in any
     * pipeline.
     */
    private void print() {
        byte[] buffer = new byte[64 << 10];
        var out = new FileOutputStream(FileDescriptor.out);
        try (InputStream stdout = process.getInputStream()) {
            for (int count = stdout.read(buffer); count >= 0; count = stdout.read(buffer)) {
                printing = true;
                unheard = !wrote(out, buffer, count);
                printing = false;
                if (unheard) {
                    return;
                }
            }
        } catch (IOException e) {
            // The process has exited.
        }
    }

    private static boolean wrote(OutputStream out, byte[] buffer, int count) {
        try {
            out.write(buffer, 0, count);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Copies the process's stderr and keeps its tail. */
    private void listen() {
        byte[] buffer = new byte[4_096];
        try (InputStream stderr = process.getErrorStream()) {
            for (int count = stderr.read(buffer); count >= 0; count = stderr.read(buffer)) {
                System.err.write(buffer, 0, count);
                System.err.flush();
                keep(buffer, count);
            }
        } catch (IOException e) {
            // The process has exited.
        }
    }

    private synchronized void keep(byte[] some, int count) {
        for (int i = Math.max(0, count - ERROR); i < count; i++) {
            end[(int) (written++ % ERROR)] = some[i];
        }
    }

    private synchronized String words() {
        var words = new ByteArrayOutputStream();
        int next = (int) (written % ERROR);
        if (written >= ERROR) {
            words.write(end, next, ERROR - next);
        }
        words.write(end, 0, next);
        String text = words.toString(StandardCharsets.UTF_8).strip();
        return text.startsWith("\uFFFD")
                ? text.replaceFirst("^\uFFFD+", "")
                : text; // drop a character that the truncation split
    }
}
