package io.raftqueue.server.client.work;

import io.raftqueue.Settlement;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.model.spi.SizeLimit;
import io.raftqueue.server.client.messages.Leased;
import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.server.client.terminal.Output;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A child process that handles one message. It gets the body on stdin and the metadata in its environment. */
final class MessageProcess {
    private static final int REJECTED = 100;

    /** The exit code after SIGTERM. */
    private static final int TERMINATED = 128 + 15;

    private static final long DRAIN_MILLIS = 500;

    private final EncodedMessage message;
    private final Process process;
    private final Thread stderrCopier;
    private final Thread stdoutCopier;

    private final CapturedOutput capturedStderr = new CapturedOutput();

    private final boolean storesResult;

    /** If it stores a result: its whole stdout, or one byte more than a result may have. Null until stdout has ended. */
    private volatile byte @Nullable [] output;

    /** Why this program terminated the process; empty if it did not. */
    private volatile String terminationReason = "";

    private volatile boolean redeliverNow;

    private volatile boolean printing;
    private volatile boolean stdoutClosed;
    private volatile String execFailure = "";

    private MessageProcess(EncodedMessage message, Process process, boolean storesResult) {
        this.storesResult = storesResult;
        this.message = message;
        this.process = process;
        this.stderrCopier = DaemonThreads.create("stderr of " + message.id(), this::copyStderr);
        stderrCopier.start();
        this.stdoutCopier = DaemonThreads.create(
                "stdout of " + message.id(), storesResult ? this::captureStdout : this::copyStdout);
        stdoutCopier.start();
    }

    static MessageProcess start(
            ChildProcesses children, List<String> command, String queue, Leased leased, boolean storesResult)
            throws IOException {
        EncodedMessage message = leased.message();
        var builder = new ProcessBuilder(children.inOwnSession(command));
        if (!storesResult && !Output.isPiped()) {
            builder.redirectOutput(ProcessBuilder.Redirect.INHERIT);
        }
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("MESSAGE_"));
        environment.put("MESSAGE_QUEUE", queue);
        environment.put("MESSAGE_ID", Long.toString(message.id()));
        environment.put("MESSAGE_DELIVERIES", Integer.toString(leased.deliveryCount()));
        environment.put("MESSAGE_SENT_AT", message.sentAt().toString());
        environment.put("MESSAGE_CONTENT_TYPE", message.contentType());
        put(environment, "MESSAGE_KEY", message.key());
        put(environment, "MESSAGE_GROUP", leased.group());
        put(environment, "MESSAGE_TENANT", leased.tenant());
        put(environment, "MESSAGE_NAME", leased.name());
        put(environment, "MESSAGE_PRIORITY", leased.priority() == 0 ? null : Integer.toString(leased.priority()));
        new TreeMap<>(leased.headers())
                .forEach((name, value) -> put(
                        environment,
                        "MESSAGE_HEADER_" + name.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_"),
                        value));
        return new MessageProcess(message, children.start(builder), storesResult);
    }

    private static void put(Map<String, String> environment, String name, @Nullable String value) {
        if (value != null && !value.isEmpty()) {
            environment.put(name, value.replace("\0", "")); // NUL would terminate the variable
        }
    }

    Process process() {
        return process;
    }

    /** Records why the process is being terminated. */
    void markTerminated(String reason, boolean immediately) {
        terminationReason = reason;
        redeliverNow = immediately;
    }

    /** Whether the reader of stdout has closed the pipe. */
    boolean isStdoutClosed() {
        return stdoutClosed;
    }

    /** Returns why the program could not be executed, judging by its exit code; empty if it ran. */
    String execFailure() {
        return execFailure;
    }

    boolean isTerminated() {
        return !terminationReason.isEmpty();
    }

    /** Whether SIGTERM has ended the process, and this program has not sent it. Call it after the exit. */
    boolean wasTerminatedFromOutside() {
        return !isTerminated() && process.exitValue() == TERMINATED;
    }

    String terminationReason() {
        return terminationReason;
    }

    /** Waits for the process to exit, and returns how to settle its message. */
    Settlement awaitOutcome() throws InterruptedException {
        try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(message.payload());
        } catch (IOException e) {
            // The process did not read all of its input.
        }
        int code = process.waitFor();
        do {
            stdoutCopier.join(4 * DRAIN_MILLIS); // its background processes may keep stdout and stderr open
        } while (printing || (storesResult && code == 0 && stdoutCopier.isAlive() && !isTerminated()));
        stderrCopier.join(DRAIN_MILLIS);
        if (stdoutClosed) {
            return Settlement.release();
        }
        if (code == 0) {
            return storesResult ? settlementOfOutput() : Settlement.ack();
        }
        String printed = capturedStderr.text();
        if (code == REJECTED) {
            return Settlement.reject(printed.isEmpty() ? null : printed);
        }
        String cause = terminationReason.isEmpty() ? ChildProcesses.describeExit(code) : terminationReason;
        String error = printed.isEmpty() ? cause : ErrorText.shorten(cause + ": " + printed);
        execFailure = ChildProcesses.isExecFailure(code) ? error : "";
        return redeliverNow ? Settlement.nack(Duration.ZERO, error) : Settlement.nack(error);
    }

    private Settlement settlementOfOutput() {
        byte[] bytes = output;
        if (bytes == null) {
            return Settlement.nack(
                    "the command succeeded, but its stdout did not end: redirect that of its background processes");
        }
        return bytes.length > SizeLimit.MAX_PAYLOAD_BYTES
                ? QueueClient.Verdict.resultTooLarge("it has more than 16 MiB; print a reference instead")
                : Settlement.ack();
    }

    /** Returns the captured stdout, unchanged; null if there is none. Its content type is detected as for a send. */
    @Nullable
    EncodedMessage result() {
        byte[] bytes = output;
        return bytes == null || bytes.length == 0
                ? null
                : new EncodedMessage(0, bytes, MessageJson.contentType(null, bytes), Map.of(), Instant.EPOCH, null);
    }

    /** Reads beyond the limit too, so that the process can finish. */
    private void captureStdout() {
        try (InputStream stdout = process.getInputStream()) {
            byte[] bytes = stdout.readNBytes(SizeLimit.MAX_PAYLOAD_BYTES + 1);
            stdout.transferTo(OutputStream.nullOutputStream());
            output = bytes;
        } catch (IOException e) {
            // The output stays incomplete, which fails the message.
        }
    }

    /**
     * Copies the process's stdout to a pipe. If the reader has closed that pipe, the process gets SIGPIPE, as in any
     * pipeline.
     */
    private void copyStdout() {
        byte[] buffer = new byte[64 << 10];
        var out = new FileOutputStream(FileDescriptor.out);
        try (InputStream stdout = process.getInputStream()) {
            for (int count = stdout.read(buffer); count >= 0; count = stdout.read(buffer)) {
                printing = true;
                stdoutClosed = !tryWrite(out, buffer, count);
                printing = false;
                if (stdoutClosed) {
                    return;
                }
            }
        } catch (IOException e) {
            // The process has exited.
        }
    }

    private static boolean tryWrite(OutputStream out, byte[] buffer, int count) {
        try {
            out.write(buffer, 0, count);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Copies the process's stderr and keeps its start and its tail. */
    private void copyStderr() {
        byte[] buffer = new byte[4_096];
        try (InputStream stderr = process.getErrorStream()) {
            for (int count = stderr.read(buffer); count >= 0; count = stderr.read(buffer)) {
                System.err.write(buffer, 0, count);
                System.err.flush();
                capturedStderr.append(buffer, count);
            }
        } catch (IOException e) {
            // The process has exited.
        }
    }
}
