package io.raftqueue.server.client.terminal;

import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Prints a shell completion script. */
@Command(
        name = "completion",
        customSynopsis = "queue completion",
        description = "Print a tab completion script for bash and zsh.",
        footer = {"", "Add this line to ~/.bashrc or ~/.zshrc:", "  source <(queue completion)"})
public final class CompletionCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() {
        var command = Objects.requireNonNull(spec).commandLine();
        command.getOut().println(AutoComplete.bash("queue", command.getParent()));
        command.getOut().flush();
        return 0;
    }
}
