package io.raftqueue.system.capacity;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Makes blocking calls on enough threads that the server can batch them. */
final class Parallel {
    private static final ExecutorService THREADS =
            Executors.newFixedThreadPool(48, DaemonThreads.named("capacity-client"));

    /** Separate, because the threads above wait for these. */
    private static final ExecutorService CALLERS =
            Executors.newFixedThreadPool(48, DaemonThreads.named("capacity-call"));

    private Parallel() {}

    static CompletableFuture<Void> call(Runnable blocking) {
        return CompletableFuture.runAsync(blocking, CALLERS);
    }

    /** Returns when all actions have ended. After a failure, it starts no more. */
    static <T> void forEach(Collection<T> items, Consumer<T> action) {
        var failed = new AtomicBoolean();
        awaitAll(items.stream()
                .map(item -> CompletableFuture.runAsync(
                        () -> {
                            try {
                                if (!failed.get()) {
                                    action.accept(item);
                                }
                            } catch (RuntimeException e) {
                                failed.set(true);
                                throw e;
                            }
                        },
                        THREADS)));
    }

    static void awaitAll(Stream<? extends CompletableFuture<?>> calls) {
        CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)).join();
    }
}
