package io.raftqueue.server.client.terminal;

import java.io.Console;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Asks before something cannot be undone, as a picocli mixin. */
public final class Question {
    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask. Needed where nobody can answer, as in a script.")
    private boolean yes;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    /**
     * Returns if the answer is yes.
     *
     * @param question a whole one
     * @throws CommandFailure if the answer is no, or nobody can answer
     */
    public void ask(String question) {
        if (yes) {
            return;
        }
        Console console = Output.isTerminal(0) && Output.isTerminal(1) ? System.console() : null;
        if (console == null) {
            throw CommandFailure.usage(question + " nobody can answer here: add --yes");
        }
        Objects.requireNonNull(command).commandLine().getErr().flush();
        String answer = console.readLine("%s [y/N] ", question);
        if (answer == null || !answer.strip().toLowerCase(java.util.Locale.ROOT).matches("y|yes")) {
            throw CommandFailure.runtime("nothing was changed");
        }
    }
}
