package io.raftqueue.server;

import io.raftqueue.NodeDirectory;
import io.raftqueue.http.MessageLines;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints the messages in a stopped node's data directory. Read-only. */
@Command(
        name = "export",
        customSynopsis = "queue export DIR [--queue=NAME,...]",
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

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() {
        var out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES);
        var lines = new MessageLines(out);
        List<String> missing;
        Set<String> existing = new TreeSet<>();
        try {
            missing = NodeDirectory.at(Path.of(OptionValue.expandHome(directory)))
                    .messages(name -> existing.add(name) && (queues.isEmpty() || queues.contains(name)), message -> {
                        try {
                            lines.write(message);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
            out.flush();
        } catch (UncheckedIOException | IOException e) {
            if (CommandFailure.oneLine(e).contains("Broken pipe")) {
                throw CommandFailure.quiet(); // the reader closed the pipe
            }
            throw CommandFailure.runtime("stdout cannot be written (" + CommandFailure.oneLine(e)
                    + "): free up disk space, or redirect it elsewhere");
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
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
}
