package io.raftqueue.internal.text;

import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What went wrong, without what was wrapped around it on its way. */
public final class Causes {
    private Causes() {}

    /** What a stage of a future failed with. */
    public static Throwable unwrapped(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** The message of the innermost cause, on one line. */
    public static String oneLine(Throwable failure) {
        Throwable innermost = failure;
        while (innermost.getCause() != null
                && (innermost.getMessage() == null
                        || innermost.getMessage().equals(innermost.getCause().toString()))) {
            innermost = innermost.getCause();
        }
        String message = innermost.getMessage() == null ? innermost.toString() : innermost.getMessage();
        return message.replaceAll("\\s*\\R\\s*", " ");
    }

    /** The text that a user's object gives, or the name of its class if that fails. */
    public static String textOf(Object who, Supplier<@Nullable String> text) {
        try {
            return String.valueOf(text.get());
        } catch (RuntimeException | Error e) {
            return who.getClass().getName();
        }
    }
}
