package io.raftqueue.server;

import io.raftqueue.NodeDirectory;
import io.raftqueue.internal.http.json.ExportLine;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.http.json.SubscriptionJson;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.spi.ExportSource;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints the messages in a stopped node's data directory. Read-only. */
@Command(
        name = "export",
        customSynopsis = "queue export DIR [--queue=NAME,...] [--settings]",
        description = "Export the messages in a stopped node's data directory, or a copy of it, as JSON lines for "
                + "\"queue import\".",
        footer = {
            "",
            "Exit codes: 0 on success; 1 if some data cannot be read (see stderr); 2 on a usage error;",
            "3 if the queue does not exist."
        })
final class ExportCommand implements Callable<Integer> {
    private static final int BUFFER_BYTES = 1 << 20;

    @Parameters(paramLabel = "DIR", description = "The data directory.")
    private String directory = "";

    @Option(
            names = "--queue",
            split = ",",
            paramLabel = "NAME",
            description = "Export only this queue. Can be repeated.")
    private Set<String> queues = Set.of();

    @Option(
            names = "--settings",
            description = "Also export the settings and subscriptions, for \"queue import --settings\".")
    private boolean withSettings;

    @Spec
    private @Nullable CommandSpec spec;

    /** Remembers a failed write, whose message depends on the system and its language. */
    private static final class Stdout extends FileOutputStream {
        boolean failed;

        Stdout() {
            super(FileDescriptor.out);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            failed = true;
            super.write(bytes, offset, length);
            failed = false;
        }
    }

    @Override
    public @Nullable Integer call() {
        var stdout = new Stdout();
        var out = new BufferedOutputStream(stdout, BUFFER_BYTES);
        List<String> missing;
        Set<String> existing = new TreeSet<>();
        var progress = new Progress("messages");
        boolean showProgress = !Output.isTerminal(1); // it would be mixed into the messages
        var count = new AtomicLong();
        try {
            NodeDirectory source = NodeDirectory.at(Path.of(OptionValue.expandHome(directory)));
            if (withSettings) {
                writeSettings(((QueueDefinition.Source) source).definitions(), out);
            }
            missing = ((ExportSource) source)
                    .export(name -> existing.add(name) && isSelected(name), (message, ttlFromQueue) -> {
                        if (showProgress) {
                            progress.update(count.incrementAndGet());
                        }
                        try {
                            ExportLine.write(message, ttlFromQueue, out);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
            out.flush();
        } catch (UncheckedIOException | IOException e) {
            if (stdout.failed && Output.isPiped()) {
                throw CommandFailure.quiet(); // the reader closed the pipe
            }
            throw CommandFailure.runtime("stdout cannot be written (" + CommandFailure.oneLine(e)
                    + "): free up disk space, or redirect it elsewhere");
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        } finally {
            progress.clear();
        }
        var err = Objects.requireNonNull(spec).commandLine().getErr();
        missing.forEach(problem -> err.println("MISSING: " + problem));
        err.flush();
        if (missing.isEmpty() && !existing.containsAll(queues)) {
            Set<String> unknown = new TreeSet<>(queues);
            unknown.removeAll(existing);
            throw CommandFailure.notFound("there is no queue " + String.join(", ", unknown) + " in " + directory
                    + (existing.isEmpty() ? ", which has no queues" : ": it has " + String.join(", ", existing)));
        }
        return missing.isEmpty() ? 0 : CommandFailure.RUNTIME;
    }

    private boolean isSelected(String queue) {
        return queues.isEmpty() || queues.contains(queue);
    }

    private void writeSettings(Map<String, QueueDefinition> settings, OutputStream out) throws IOException {
        for (Map.Entry<String, QueueDefinition> queue : settings.entrySet()) {
            if (!isSelected(queue.getKey())) {
                continue;
            }
            writeLine(queue.getKey(), json -> SettingsJson.write(json, "queueSettings", queue.getValue()), out);
            // In a settings line of their own, which an import without topics skips or rejects, and never stores as a
            // message.
            if (!queue.getValue().subscriptions().isEmpty()) {
                writeLine(
                        queue.getKey(),
                        json -> {
                            json.writeObjectFieldStart("queueSettings");
                            JsonText.writeObjects(
                                    json,
                                    SubscriptionJson.LIST,
                                    queue.getValue().subscriptions(),
                                    SubscriptionJson::write);
                            json.writeEndObject();
                        },
                        out);
            }
        }
    }

    private static void writeLine(String queue, JsonText.Fields fields, OutputStream out) throws IOException {
        String line = JsonText.object(json -> {
            json.writeStringField("queue", queue);
            fields.write(json);
        });
        out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
