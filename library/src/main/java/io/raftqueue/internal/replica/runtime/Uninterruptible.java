package io.raftqueue.internal.replica.runtime;

import io.raftqueue.internal.lifecycle.DaemonThreads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Works with files for a caller on another thread. An interrupt closes the file that the interrupted thread uses, and
 * the caller may be interrupted at any time. Its interrupt flag stays set until the work is done.
 */
final class Uninterruptible {
    private Uninterruptible() {}

    static void run(String thread, Runnable work) {
        supply(thread, () -> {
            work.run();
            return true;
        });
    }

    /** Throws unchecked exceptions of the work as they are. */
    static <T> T supply(String thread, Supplier<T> work) {
        return supply(thread, work, new CompletableFuture<>());
    }

    /** @param done gets the result; whoever completes it before that ends the wait, but not the work */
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
