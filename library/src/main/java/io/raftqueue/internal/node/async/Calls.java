package io.raftqueue.internal.node.async;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.text.Causes;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the replica's futures into what users get: values and exceptions on their own threads, or futures that are
 * completed on other threads than the replica's.
 */
public final class Calls {
    private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

    private Calls() {}

    /**
     * Begins a call. What it throws, such as an error without memory, fails the future: so whoever handles failures
     * handles this one, too.
     */
    public static <V extends @Nullable Object> CompletableFuture<V> begin(Supplier<CompletableFuture<V>> call) {
        try {
            return call.get();
        } catch (RuntimeException | Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Returns the value, or throws the unwrapped failure. An interrupt does not end the wait, but its flag stays set.
     */
    public static <V extends @Nullable Object> V await(CompletableFuture<V> future) {
        try {
            return future.join();
        } catch (CompletionException | CancellationException e) {
            throw failure(e);
        }
    }

    /** As {@link #await}, until it is interrupted. */
    public static <V extends @Nullable Object> V awaitInterruptibly(CompletableFuture<V> future)
            throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException | CancellationException e) {
            throw failure(e);
        }
    }

    private static RuntimeException failure(Exception ofFuture) {
        if (ofFuture instanceof CancellationException) {
            return new ClosedException("the call was cancelled", ofFuture);
        }
        Throwable cause = Causes.unwrapped(ofFuture.getCause() == null ? ofFuture : ofFuture.getCause());
        if (!(cause instanceof RuntimeException unchecked)) {
            return new IllegalStateException(cause);
        }
        // Made on another thread: without this line the trace would not show the call. Several callers may share the
        // exception.
        synchronized (unchecked) {
            if (unchecked.getSuppressed().length == 0) {
                unchecked.addSuppressed(new IllegalStateException("the call that failed was made here"));
            }
        }
        return unchecked;
    }

    /**
     * Runs {@code action} when the future is done, in the thread that completes it. An exception in the action is a
     * defect of this library. It is logged, because nobody waits for it.
     */
    @SuppressWarnings("FutureReturnValueIgnored")
    public static <V extends @Nullable Object> void whenDone(
            CompletableFuture<V> future, BiConsumer<? super V, ? super @Nullable Throwable> action) {
        future.whenComplete((value, failure) -> {
            try {
                action.accept(value, failure);
            } catch (RuntimeException | Error e) {
                LOG.error("a call's answer could not be passed on", e);
                throw e;
            }
        });
    }

    /**
     * A future with the same result that {@code executor} completes: so its callbacks never run on the replica's
     * threads.
     */
    public static <V extends @Nullable Object> CompletableFuture<V> offEngine(
            CompletableFuture<V> inner, Executor executor) {
        return offEngine(inner, value -> value, executor);
    }

    /** As {@link #offEngine(CompletableFuture, Executor)}, with the value that {@code answer} makes there. */
    public static <V extends @Nullable Object, R extends @Nullable Object> CompletableFuture<R> offEngine(
            CompletableFuture<V> inner, Function<? super V, ? extends R> answer, Executor executor) {
        var outer = new CompletableFuture<R>();
        whenDone(
                inner,
                (value, failure) -> executor.execute(() -> {
                    if (failure != null) {
                        outer.completeExceptionally(Causes.unwrapped(failure));
                        return;
                    }
                    R made;
                    try {
                        made = answer.apply(value);
                    } catch (RuntimeException | Error e) {
                        outer.completeExceptionally(e);
                        return;
                    }
                    outer.complete(made);
                }));
        return outer;
    }

    /** Converts any duration; more than ten years mean forever. */
    public static long nanos(Duration wait) {
        if (wait.isNegative()) {
            return 0;
        }
        return wait.compareTo(Duration.ofDays(3650)) > 0 ? Long.MAX_VALUE : wait.toNanos();
    }
}
