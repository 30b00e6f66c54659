package io.raftqueue.internal.text;

import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Utilities for unwrapping and formatting exceptions. */
public final class Causes {
    private Causes() {}

    /** Returns the cause of a CompletionException, or the failure itself. */
    public static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Whether the failure or one of its causes has the type. */
    public static boolean includes(Throwable failure, Class<? extends Throwable> type) {
        return type.isInstance(failure) || (failure.getCause() != null && includes(failure.getCause(), type));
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

    /** Returns the text supplied by a user's object, or its class name if that throws. */
    public static String textOf(Object source, Supplier<@Nullable String> text) {
        try {
            return String.valueOf(text.get());
        } catch (Throwable e) { // other JVM languages throw checked exceptions without declaring them
            return source.getClass().getName();
        }
    }
}
