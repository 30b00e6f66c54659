package io.raftqueue.internal.model.backend;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The future of an {@link OpenCall}, which knows the futures that are derived from it. A completion that runs out of
 * memory on its way to them is lost, and their callers would wait forever. Thread-safe.
 *
 * @param <T> the result type
 */
public final class CallFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    private record Derived(
            CompletableFuture<?> future,
            Executor executor,
            @Nullable Derived older) {}

    private final CallFuture<?> root;

    /** Only the root has any. */
    private volatile @Nullable Derived newest;

    /** The root's call, while {@link OpenCalls} no longer lists it. Guarded by the root. */
    private @Nullable OpenCall<?> unlisted;

    public CallFuture() {
        this.root = this;
    }

    private CallFuture(CallFuture<?> root) {
        this.root = root;
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        var stage = new CallFuture<U>(root);
        addDerived(stage, Runnable::run);
        return stage;
    }

    /**
     * Records a future that a callback of this one completes.
     *
     * @param executor completes it, and so runs its callbacks
     */
    public void addDerived(CompletableFuture<?> future, Executor executor) {
        synchronized (root) {
            root.newest = new Derived(future, executor, root.newest);
            OpenCall<?> call = root.unlisted;
            if (call != null) { // it completed before its caller got this far
                call.listAgain();
                root.unlisted = null;
            }
        }
    }

    /** Returns whether this future's completed call may be unlisted. It is listed again if another future is derived. */
    synchronized boolean tryUnlist(OpenCall<?> call) {
        if (!areDerivedDone()) {
            return false;
        }
        unlisted = call;
        return true;
    }

    private boolean areDerivedDone() {
        for (Derived each = newest; each != null; each = each.older) {
            if (!each.future.isDone()) {
                return false;
            }
        }
        return true;
    }

    /** Runs the callbacks of this completed future that were skipped, and fails what is still incomplete then. */
    void failDerived(Supplier<RuntimeException> failure) {
        if (!areDerivedDone()) {
            RuntimeException cause = failure.get();
            completeExceptionally(cause); // keeps the result
            fail(newest, cause);
        }
    }

    private static void fail(@Nullable Derived derived, RuntimeException cause) {
        if (derived != null) {
            fail(derived.older, cause);
            derived.executor.execute(() -> derived.future.completeExceptionally(cause));
        }
    }
}
