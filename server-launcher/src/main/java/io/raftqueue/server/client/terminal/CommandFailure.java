package io.raftqueue.server.client.terminal;

import io.raftqueue.internal.text.Causes;
import java.util.List;

/** Ends the command with an exit code and one line on stderr: what happened, why, what to do. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The command line is wrong. The usage text follows the message. */
    public static final int USAGE = 2;

    public static final int RUNTIME = 1;

    /** There is nothing: no message, no such queue. So a loop can tell it from a failure. */
    public static final int NOTHING = 3;

    private final int exitCode;
    private final String cure;
    private boolean temporary;
    private boolean ofContent;
    private boolean inDoubt;

    private CommandFailure(int exitCode, String message, String cure) {
        super(message);
        this.exitCode = exitCode;
        this.cure = cure;
    }

    public static CommandFailure usage(String message) {
        return new CommandFailure(USAGE, message, "");
    }

    /**
     * The usage text follows the message.
     *
     * @param cure lines to type, which come after the usage text, where they are seen
     */
    public static CommandFailure usage(String message, List<String> cure) {
        return new CommandFailure(USAGE, message, String.join("\n", cure));
    }

    public static CommandFailure runtime(String message) {
        return new CommandFailure(RUNTIME, message, "");
    }

    /** It may pass by itself, so whoever has time tries again. */
    public static CommandFailure temporary(String message) {
        CommandFailure failure = runtime(message);
        failure.temporary = true;
        return failure;
    }

    /** The same, because of what was sent: another message may be taken. */
    public CommandFailure ofContent() {
        ofContent = true;
        return this;
    }

    public boolean isOfContent() {
        return ofContent;
    }

    /** The same, and whether what it was about may have been done. */
    public CommandFailure inDoubt(boolean mayBeDone) {
        inDoubt = mayBeDone;
        return this;
    }

    public boolean isInDoubt() {
        return inDoubt;
    }

    public boolean isTemporary() {
        return temporary;
    }

    /** There is nothing of what was asked for. */
    public static CommandFailure nothing(String message) {
        return new CommandFailure(NOTHING, message, "");
    }

    /** Ends the command at once, without a message, as if it had done all. */
    public static CommandFailure quiet() {
        return new CommandFailure(0, "", "");
    }

    /** Lines to type; empty for none. */
    public String cure() {
        return cure;
    }

    public int exitCode() {
        return exitCode;
    }

    /** The message of the innermost cause, on one line. */
    public static String oneLine(Throwable failure) {
        return Causes.oneLine(failure);
    }
}
