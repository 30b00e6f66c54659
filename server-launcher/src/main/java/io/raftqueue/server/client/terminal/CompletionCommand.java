package io.raftqueue.server.client.terminal;

import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Prints what a shell needs to complete the commands. */
@Command(
        name = "completion",
        customSynopsis = "queue completion",
        description = "Print a script that lets bash and zsh complete commands and options with the Tab key.",
        footer = {"", "Put this line into ~/.bashrc or ~/.zshrc:", "  source <(queue completion)"})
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
