package io.raftqueue.internal.base.lifecycle;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The shutdown state of one component. A graceful shutdown takes three steps:
 *
 * <ol>
 *   <li>{@link #beginClose}: no new long-running work starts. Calls still succeed, so that work in flight can drain.
 *   <li>{@link #stop}: new calls are refused.
 *   <li>{@link #finishClose}: all resources are released.
 * </ol>
 *
 * <p>A component may also {@link #fail} or be stopped at any time, and must still be closed afterwards. Thread-safe.
 */
public final class Lifecycle {
    private final AtomicBoolean closing = new AtomicBoolean();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile @Nullable Supplier<RuntimeException> rejection;
    private volatile @Nullable Thread closer;

    /** Begins the shutdown. Returns true to the first caller only, which must call {@link #finishClose}. */
    public boolean beginClose() {
        boolean first = closing.compareAndSet(false, true);
        if (first) {
            closer = Thread.currentThread();
        }
        return first;
    }

    /** True from {@link #beginClose} on. */
    public boolean isClosing() {
        return closing.get();
    }

    /** Rejects new calls with this exception, which replaces an earlier one. */
    public void stop(Supplier<RuntimeException> exception) {
        rejection = exception;
    }

    public boolean isStopped() {
        return rejection != null;
    }

    /** Supplies the exception for new calls; null while they are accepted. */
    public @Nullable Supplier<RuntimeException> rejection() {
        return rejection;
    }

    /** Throws the exception for new calls if they are rejected. */
    public void checkRunning() {
        Supplier<RuntimeException> exception = rejection;
        if (exception != null) {
            throw exception.get();
        }
    }

    /** Records a fatal error. Returns true for the first one only, which is kept. */
    public boolean fail(Throwable cause) {
        return failure.compareAndSet(null, cause);
    }

    /** The first fatal error, or null. */
    public @Nullable Throwable failure() {
        return failure.get();
    }

    /** Ends the shutdown and releases the callers of {@link #awaitClosed}. Idempotent. */
    public void finishClose() {
        closed.complete(null);
        closer = null; // a thread pins its context class loader
    }

    /** True from {@link #finishClose} on. */
    public boolean isClosed() {
        return closed.isDone();
    }

    /**
     * Waits uninterruptibly for {@link #finishClose}. Returns at once on the thread that began the shutdown: a callback
     * that closes again would otherwise wait for itself.
     */
    public void awaitClosed() {
        if (closer != Thread.currentThread()) {
            closed.join();
        }
    }
}
