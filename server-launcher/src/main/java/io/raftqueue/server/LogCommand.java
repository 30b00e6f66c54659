package io.raftqueue.server;

import io.raftqueue.internal.engine.log.LogInspector;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Verifies or dumps a data directory. Read-only. */
@Command(
        name = "log",
        customSynopsis = {"queue log verify DIR", "       queue log dump DIR"},
        description = "Verify or dump a stopped node's data directory without modifying it.",
        footer = {
            "",
            "Exit codes: 0 if the directory is intact; 1 if it is corrupt, missing or in use; 2 on a " + "usage error."
        })
final class LogCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    private CommandLine command() {
        return Objects.requireNonNull(spec).commandLine();
    }

    @Override
    public @Nullable Integer call() {
        throw new ParameterException(command(), "missing subcommand: use queue log verify DIR or queue log dump DIR");
    }

    @Command(
            customSynopsis = "queue log verify DIR",
            description = "Run the startup checks, read every record, and report whether the directory is intact.")
    int verify(@Parameters(paramLabel = "DIR", description = "The data directory.") String directory) {
        LogInspector.Report report = inspector(directory).verify();
        report.lines().forEach(command().getOut()::println);
        return exitCode(report.intact());
    }

    @Command(customSynopsis = "queue log dump DIR", description = "Print one line per record.")
    int dump(@Parameters(paramLabel = "DIR", description = "The data directory.") String directory) {
        return exitCode(inspector(directory).dump(command().getOut()::println));
    }

    private int exitCode(boolean intact) {
        command().getOut().flush();
        return intact ? 0 : CommandFailure.RUNTIME;
    }

    private static LogInspector inspector(String directory) {
        try {
            return LogInspector.of(Path.of(directory));
        } catch (NoSuchFileException e) {
            throw CommandFailure.runtime(directory + " is not a directory: specify a node's data directory");
        } catch (IOException e) {
            throw CommandFailure.runtime(
                    directory + " cannot be read (" + CommandFailure.oneLine(e) + "): specify a node's data directory");
        }
    }
}
