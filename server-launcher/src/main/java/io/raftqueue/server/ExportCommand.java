package io.raftqueue.server;

import io.raftqueue.NodeDirectory;
import io.raftqueue.http.MessageLines;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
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

/** Prints the messages of a stopped node's directory. Changes nothing. */
@Command(
        name = "export",
        customSynopsis = "queue export DIR [--queue=NAME,...]",
        description = "Print the messages in the data directory of a stopped node, or in a copy, as lines of JSON."
                + " \"queue import\" reads them.",
        footer = {
            "",
            "Exit codes: 0 when all is printed; 1 when something cannot be read, which stderr says; 2 for a wrong command line;",
            "3 when there is no such queue."
        })
final class ExportCommand implements Callable<Integer> {
    private static final int BUFFER = 1 << 20;

    @Parameters(paramLabel = "DIR", description = "The data directory.")
    private String directory = "";

    @Option(names = "--queue", split = ",", paramLabel = "NAME", description = "Only this queue. Can be repeated.")
    private Set<String> queues = Set.of();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() {
        var out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER);
        var lines = new MessageLines(out);
        List<String> missing;
        Set<String> there = new TreeSet<>();
        try {
            missing = NodeDirectory.at(Path.of(Given.atHome(directory)))
                    .messages(name -> there.add(name) && (queues.isEmpty() || queues.contains(name)), message -> {
                        try {
                            lines.write(message);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
            out.flush();
        } catch (UncheckedIOException | IOException e) {
            if (CommandFailure.oneLine(e).contains("Broken pipe")) {
                throw CommandFailure.quiet(); // whoever reads has seen enough
            }
            throw CommandFailure.runtime("stdout cannot be written (" + CommandFailure.oneLine(e)
                    + "): make room, or write to another place");
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        }
        var err = Objects.requireNonNull(spec).commandLine().getErr();
        missing.forEach(each -> err.println("MISSING: " + each));
        err.flush();
        if (missing.isEmpty() && !there.containsAll(queues)) {
            Set<String> unknown = new TreeSet<>(queues);
            unknown.removeAll(there);
            throw CommandFailure.nothing("there is no queue " + String.join(", ", unknown) + " in " + directory
                    + (there.isEmpty() ? ", and no other" : ": it has " + String.join(", ", there)));
        }
        return missing.isEmpty() ? 0 : CommandFailure.RUNTIME;
    }
}
