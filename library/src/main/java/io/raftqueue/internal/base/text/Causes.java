package io.raftqueue.internal.base.text;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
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
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>()); // the causes may form a cycle
        for (Throwable each = failure; each != null && seen.add(each); each = each.getCause()) {
            if (type.isInstance(each)) {
                return true;
            }
        }
        return false;
    }

    /** The message of the innermost cause, on one line. */
    public static String oneLine(Throwable failure) {
        Throwable innermost = failure;
        while (innermost.getCause() != null
                && (innermost.getMessage() == null
                        || innermost.getMessage().equals(innermost.getCause().toString()))) {
            innermost = innermost.getCause();
        }
        return message(innermost).replaceAll("\\s*\\R\\s*", " ");
    }

    /** Returns the message of a failure. For the most common file errors, the JDK's is only the path, so this adds the reason. */
    public static String message(Throwable failure) {
        if (failure instanceof FileSystemException file && file.getReason() == null) {
            return file.getMessage() + ": " + reason(file);
        }
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }

    private static String reason(FileSystemException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        } else if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        } else if (failure instanceof FileAlreadyExistsException) {
            return "a file of that name exists";
        } else if (failure instanceof NotDirectoryException) {
            return "not a directory";
        }
        return failure instanceof DirectoryNotEmptyException
                ? "directory not empty"
                : failure.getClass().getSimpleName();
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
