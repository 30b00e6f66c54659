package io.raftqueue.server.client.terminal;

import java.io.Console;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A picocli mixin that asks for confirmation before an irreversible operation. */
public final class Confirmation {
    @Option(
            names = {"-y", "--yes"},
            description = "Skip the confirmation prompt. Required without a terminal, as in scripts.")
    private boolean yes;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    /** Whether the command line already says yes. */
    public boolean isAnswered() {
        return yes;
    }

    /**
     * Returns normally if the user confirms.
     *
     * @param question the complete prompt
     * @throws CommandFailure if the user declines, or there is no terminal
     */
    public void confirm(String question) {
        if (yes) {
            return;
        }
        Console console = Output.isTerminal(0) && Output.isTerminal(1) ? System.console() : null;
        if (console == null) {
            throw CommandFailure.usage(question + " cannot prompt without a terminal: add --yes");
        }
        Objects.requireNonNull(command).commandLine().getErr().flush();
        String answer = console.readLine("%s [y/N] ", question);
        if (answer == null || !answer.strip().toLowerCase(java.util.Locale.ROOT).matches("y|yes")) {
            throw CommandFailure.runtime("nothing was changed");
        }
    }
}
