package io.raftqueue.internal.node.async;

import io.raftqueue.ClosedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.backend.CallFuture;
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
 * Adapts the backend's futures for users: either blocks the calling thread for the result, or returns a future that
 * completes off the backend's threads.
 */
public final class Calls {
    private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

    private Calls() {}

    /**
     * Starts a call. Anything it throws, such as an OutOfMemoryError, fails the future, so callers have a single
     * failure path.
     */
    public static <V extends @Nullable Object> CompletableFuture<V> start(Supplier<CompletableFuture<V>> call) {
        try {
            return call.get();
        } catch (RuntimeException | Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Waits uninterruptibly, and returns the value or throws the unwrapped failure. Preserves the interrupt flag. */
    public static <V extends @Nullable Object> V await(CompletableFuture<V> future) {
        try {
            return future.join();
        } catch (CompletionException | CancellationException e) {
            throw failure(e);
        }
    }

    /** Like {@link #await}, but interruptible. */
    public static <V extends @Nullable Object> V awaitInterruptibly(CompletableFuture<V> future)
            throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException | CancellationException e) {
            throw failure(e);
        }
    }

    private static RuntimeException failure(Exception wrapper) {
        if (wrapper instanceof CancellationException) {
            return new ClosedException("the call was cancelled", wrapper);
        }
        Throwable cause = Causes.unwrap(wrapper.getCause() == null ? wrapper : wrapper.getCause());
        if (!(cause instanceof RuntimeException unchecked)) {
            return new IllegalStateException(cause);
        }
        // The exception was created on another thread, so attach the caller's stack trace. Several callers may share
        // the exception.
        synchronized (unchecked) {
            if (unchecked.getSuppressed().length == 0) {
                unchecked.addSuppressed(new IllegalStateException("the call that failed was made here"));
            }
        }
        return unchecked;
    }

    /**
     * Runs {@code action} on the thread that completes the future. An exception in the action is a bug in this library,
     * and is logged because nothing else observes it. A {@link VirtualMachineError} goes to the {@link Supervisor} of
     * that thread, or else is thrown.
     */
    @SuppressWarnings("FutureReturnValueIgnored")
    public static <V extends @Nullable Object> void whenDone(
            CompletableFuture<V> future, BiConsumer<? super V, ? super @Nullable Throwable> action) {
        var callback = new Callback<V>(action);
        future.whenComplete(callback);
        VirtualMachineError unreported = callback.unreported;
        if (unreported != null) {
            throw unreported;
        }
    }

    private static final class Callback<V extends @Nullable Object> implements BiConsumer<V, @Nullable Throwable> {
        private final BiConsumer<? super V, ? super @Nullable Throwable> action;

        /** An error on a thread of the application, which registered this callback on a completed future. */
        volatile @Nullable VirtualMachineError unreported;

        Callback(BiConsumer<? super V, ? super @Nullable Throwable> action) {
            this.action = action;
        }

        @Override
        public void accept(V value, @Nullable Throwable failure) {
            try {
                action.accept(value, failure);
            } catch (VirtualMachineError e) {
                unreported = Supervisor.handlesOnThisThread(e) ? null : e;
            } catch (RuntimeException | Error e) {
                LOG.error("the result of a call could not be delivered", e);
            }
        }
    }

    /**
     * Returns a future with the same result that is completed by {@code executor}, so that its callbacks never run on
     * the backend's threads.
     */
    public static <V extends @Nullable Object> CompletableFuture<V> completeOn(
            CompletableFuture<V> inner, Executor executor) {
        return completeOn(inner, value -> value, executor);
    }

    /**
     * Like {@link #completeOn(CompletableFuture, Executor)}, and applies {@code mapper} to the value on that executor.
     */
    public static <V extends @Nullable Object, R extends @Nullable Object> CompletableFuture<R> completeOn(
            CompletableFuture<V> inner, Function<? super V, ? extends R> mapper, Executor executor) {
        var outer = new CompletableFuture<R>();
        if (inner instanceof CallFuture<?> call) {
            call.addDerived(outer, executor);
        }
        whenDone(
                inner,
                (value, failure) -> executor.execute(() -> {
                    if (failure != null) {
                        outer.completeExceptionally(Causes.unwrap(failure));
                        return;
                    }
                    R mapped;
                    try {
                        mapped = mapper.apply(value);
                    } catch (RuntimeException | Error e) {
                        outer.completeExceptionally(e);
                        return;
                    }
                    outer.complete(mapped);
                }));
        return outer;
    }

    /** Converts a duration to nanoseconds, treating more than ten years as forever. */
    public static long nanos(Duration wait) {
        if (wait.isNegative()) {
            return 0;
        }
        return wait.compareTo(Duration.ofDays(3650)) > 0 ? Long.MAX_VALUE : wait.toNanos();
    }

    /** Reports a rejection before submission through the future as well. Invalid arguments are still thrown. */
    public static <R> CompletableFuture<R> orFailed(Supplier<CompletableFuture<R>> call) {
        try {
            return call.get();
        } catch (RaftQueueException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
