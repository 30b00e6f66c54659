package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Runs file I/O on a separate thread, because an interrupt closes the channel that the interrupted thread is using, and
 * the caller may be interrupted at any time. The caller's interrupt status is preserved.
 */
final class Uninterruptible {
    private Uninterruptible() {}

    static void run(String thread, Runnable work) {
        supply(thread, () -> {
            work.run();
            return true;
        });
    }

    /** Returns the result of the work. Unchecked exceptions are rethrown unchanged. */
    static <T> T supply(String thread, Supplier<T> work) {
        return supply(thread, work, new CompletableFuture<>());
    }

    /**
     * @param done receives the result; completing it earlier ends the wait, but not the work
     */
    static <T> T supply(String thread, Supplier<T> work, CompletableFuture<T> done) {
        Thread worker = DaemonThreads.named(thread).newThread(() -> {
            try {
                done.complete(work.get());
            } catch (Throwable e) {
                done.completeExceptionally(e);
            }
        });
        worker.start();
        try {
            return done.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            if (e.getCause() instanceof Error cause) {
                throw cause;
            }
            throw e;
        }
    }
}
