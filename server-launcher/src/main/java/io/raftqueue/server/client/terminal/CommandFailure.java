package io.raftqueue.server.client.terminal;

import io.raftqueue.internal.base.text.Causes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Ends the command with an exit code and one line on stderr that gives the cause and the remedy. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The exit code for a usage error. The usage help follows the message. */
    public static final int USAGE = 2;

    public static final int RUNTIME = 1;

    /**
     * The exit code for an empty result, such as no message or no such queue, so that a script can tell it from a
     * failure.
     */
    public static final int NOT_FOUND = 3;

    /** Why a batch was not stored, although a part of it may be accepted. */
    public enum Rejection {
        NO_CAPACITY,
        TOO_LARGE,
        KEY_REUSED,
        INVALID
    }

    private final int exitCode;
    private final String remedy;
    private boolean temporary;
    private @Nullable Rejection rejection;
    private boolean outcomeUnknown;

    private CommandFailure(int exitCode, String message, String remedy) {
        super(message);
        this.exitCode = exitCode;
        this.remedy = remedy;
    }

    public static CommandFailure usage(String message) {
        return new CommandFailure(USAGE, message, "");
    }

    /**
     * Returns a usage error. The usage help follows the message.
     *
     * @param remedy commands to run, printed after the usage help so that they stay visible
     */
    public static CommandFailure usage(String message, List<String> remedy) {
        return new CommandFailure(USAGE, message, String.join("\n", remedy));
    }

    public static CommandFailure runtime(String message) {
        return new CommandFailure(RUNTIME, message, "");
    }

    /** Returns a transient failure, which the caller may retry. */
    public static CommandFailure temporary(String message) {
        CommandFailure failure = runtime(message);
        failure.temporary = true;
        return failure;
    }

    public CommandFailure rejected(@Nullable Rejection reason) {
        rejection = reason;
        return this;
    }

    /** Returns null if the failure does not depend on the messages. */
    public @Nullable Rejection rejection() {
        return rejection;
    }

    /** Records whether the failed operation may have been applied. */
    public CommandFailure outcomeUnknown(boolean unknown) {
        outcomeUnknown = unknown;
        return this;
    }

    public boolean isOutcomeUnknown() {
        return outcomeUnknown;
    }

    public boolean isTemporary() {
        return temporary;
    }

    /** Returns a failure for an empty result. */
    public static CommandFailure notFound(String message) {
        return new CommandFailure(NOT_FOUND, message, "");
    }

    /** Ends the command immediately and silently, with exit code 0. */
    public static CommandFailure quiet() {
        return new CommandFailure(0, "", "");
    }

    /** Returns the commands to run; empty if there are none. */
    public String remedy() {
        return remedy;
    }

    public int exitCode() {
        return exitCode;
    }

    /** Returns the message of the root cause, on one line. */
    public static String oneLine(Throwable failure) {
        return Causes.oneLine(failure);
    }
}
