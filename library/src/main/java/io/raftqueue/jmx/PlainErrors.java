package io.raftqueue.jmx;

import io.raftqueue.ErrorCause;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.access.CurrentCaller;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Converts exceptions to {@code java.lang} types with the full message, because consoles do not have this library's
 * classes.
 */
final class PlainErrors {
    private PlainErrors() {}

    static <V> V call(Supplier<V> operation) {
        try {
            return operation.get();
        } catch (RaftQueueException | InvalidRequestException e) {
            throw plain(e);
        } catch (CompletionException e) {
            throw plain(e.getCause() == null ? e : e.getCause());
        }
    }

    static <V> V join(Supplier<CompletableFuture<V>> operation) {
        return call(() -> operation.get().join());
    }

    /** Omits the cause and suppressed exceptions, which would be serialized too. */
    private static RuntimeException plain(Throwable failure) {
        ErrorCause cause = failure instanceof RaftQueueException refusal
                ? refusal.errorCause()
                : failure instanceof InvalidRequestException invalid ? invalid.errorCause() : null;
        String message = CurrentCaller.visibleNames().text(String.valueOf(failure.getMessage()), cause);
        if (failure instanceof IllegalArgumentException) {
            return new IllegalArgumentException(message);
        }
        return new IllegalStateException(failure.getClass().getSimpleName() + ": " + message);
    }
}
